/** 20,000 real flights of 2001, from the npm package `vega-datasets`. */
import { readFileSync } from 'node:fs'

export interface Flight {
  /** `2001/01/01 00:47` */
  readonly date: string
  /** In minutes; negative if the flight was early. */
  readonly delay: number
  readonly distance: number
  /** Airport, three letters. */
  readonly origin: string
  readonly destination: string
}

export function loadFlights(): Flight[] {
  const data = new URL('../data/flights-20k.json', import.meta.resolve('vega-datasets'))
  return JSON.parse(readFileSync(data, 'utf8')) as Flight[]
}
