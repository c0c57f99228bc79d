/** The declaration of one metric. */

export interface Metric {
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'summary'
  readonly labels: readonly string[]
  readonly text: string
}

type Labels = readonly string[]

export const counter = (name: string, text: string, labels: Labels = []): Metric => ({
  name,
  type: 'counter',
  labels,
  text,
})
export const gauge = (name: string, text: string, labels: Labels = []): Metric => ({
  name,
  type: 'gauge',
  labels,
  text,
})
export const summary = (name: string, text: string, labels: Labels = []): Metric => ({
  name,
  type: 'summary',
  labels,
  text,
})
