/**
 * Computes a run's results from whole arrays, each with its place in the order and the time by which it is due. A record that the run
 * has reported is left out at the step that reported it, so equal results prove that counted plus reported records equal the input.
 *
 * Must not know: partitions, or any code of the product. Of the order of arrival, it knows only which revisions were written.
 */
import { COMMIT_MS, RETRY_DELAY_MS } from './delays.ts'
import { type Aggregation, type Flow, isBranchMeeting, isRevising, type Step, type Window } from './flow.ts'
import { Lags } from './lags.ts'
import type { PipelinePlan, RunPlan } from './pipeline-plan.ts'
import { checkRevisions, lastMsOf, windowsOf } from './plain-windows.ts'
import {
  type Finding,
  type Report,
  type Result,
  resultOf,
  type Row,
  rowText,
  some,
  type TopicRows,
} from './row.ts'
import {
  BUCKET_MS,
  combine,
  entryOf,
  idOf,
  newKeyOf,
  sleepMsOf,
  TIMER_GRACE_MS,
  valuesOf,
} from './step-logic.ts'

type Rows = readonly Row[]

interface Given {
  readonly plan: PipelinePlan
  readonly run: RunPlan
  /** What the run's inputs should hold. */
  readonly topics: ReadonlyMap<string, TopicRows>
  /** What the runs have written, by topic. */
  readonly results: ReadonlyMap<string, readonly Result[]>
  readonly reports: readonly Report[]
}

export class PlainComputation {
  /** By topic, earlier steps first. */
  readonly outputs = new Map<string, TopicRows>()
  /** The reports that no flaw of the input explains. */
  readonly unexplained: Report[]
  /** The first finding about revisions, or about records without a table row. */
  finding: Finding | null = null
  /** How long the application's functions sleep in all. */
  busyMs = 0
  readonly #given: Given
  readonly #isPipeline: boolean
  readonly #lags: Lags
  readonly #known = new Map<Flow, Rows>()

  constructor(given: Given) {
    const { run, topics, reports } = given
    this.#given = given
    this.#isPipeline = run.method === 'pipeline'
    this.#lags = new Lags(
      run,
      (topic) => topics.get(topic)!.lagMs,
      (step) => this.#mayRepartition(step),
    )
    this.unexplained = [...reports]
    const rows = this.#of(run.flow)
    for (const end of run.ends) this.#of(end)
    this.#write(run.output, run.flow, run.method === 'retrying' ? retried(rows) : rows)
  }

  #of(flow: Flow): Rows {
    if (!this.#known.has(flow))
      this.#known.set(
        flow,
        typeof flow === 'string'
          ? this.#unreported(this.#given.topics.get(flow)!.rows, '', 'future')
          : this.#compute(flow),
      )
    return this.#known.get(flow)!
  }

  #compute(step: Step): Rows {
    const rows = this.#side(step, step.input)
    const lagMs = this.#lags.after(step)
    switch (step.kind) {
      case 'filter':
      case 'map':
      case 'flatMap':
        for (const { value } of this.#isPipeline ? rows : []) this.busyMs += sleepMsOf(step, value)
        return rows.flatMap((row) => valuesOf(step, row.value).map((value) => ({ ...row, value })))
      case 'to':
        return this.#write(step.name, step, rows)
      case 'keyBy':
        return committed(
          rows
            .map((row) => ({ ...row, key: newKeyOf(step, row.value) }))
            .map((row) => inBranch(row, row.key)),
        )
      case 'merge':
        return [rows, this.#side(step, step.other)].flatMap((side, at) =>
          side.map((row) => inBranch(row, at)),
        )
      case 'deduplicate':
        return deduplicate(this.#isPipeline ? ordered(rows, step.order ?? 'either', lagMs) : rows)
      case 'relay': {
        const order = step.order ?? (step.method === 'process' ? 'event-time' : 'either')
        const sorted = ordered(rows, step.change === undefined ? order : 'either', lagMs)
        return step.method === 'process' && step.change === undefined ? renumbered(sorted) : sorted
      }
      case 'process':
        return this.#finalResults(
          step,
          rows,
          { sizeMs: BUCKET_MS },
          (end) => end + (this.#isPipeline ? 0 : TIMER_GRACE_MS),
        )
      case 'aggregate':
        if (isRevising(step)) return this.#revisions(step, ordered(rows, step.order ?? 'arrival', lagMs))
        return this.#finalResults(step, rows, step.window!, (end) => lastMsOf(step.window!, end))
      case 'join':
        return join(step, rows, this.#side(step, step.other), lagMs)
      case 'joinTable':
        return this.#lookUp(step, ordered(rows, 'event-time', lagMs))
    }
  }

  /** The rows of one input that the step counts. */
  #side(step: Step, input: Flow): Rows {
    const rows = this.#unreported(this.#of(input), this.#isPipeline ? step.name : '', 'late')
    return this.#mayRepartition(step) ? committed(rows) : rows
  }

  /** Keys with different serdes may need a `keyBy` before they meet, and so do branches. */
  #mayRepartition(step: Step): boolean {
    return (
      isBranchMeeting(step) || (this.#given.plan.keys !== 'string' && ('other' in step || 'table' in step))
    )
  }

  #write(topic: string, step: Step, rows: Rows): Rows {
    this.outputs.set(topic, { rows: renumbered(committed(rows)), lagMs: this.#lags.ofTopicAfter(step) })
    return rows
  }

  #finalResults(step: Step, rows: Rows, window: Window, timeAt: (end: number) => number): Rows {
    const knowsTimes = this.#given.run.method !== 'aggregate'
    const lagMs = this.#lags.after(step)
    return windowsOf(rows, window).map(({ key, start, end, members }) => {
      const value = {
        start,
        end,
        value: members.map((row) => entryOf(row.value, knowsTimes ? row.timeMs : undefined)),
      }
      return {
        ...resultOf(members, { key, value, timeMs: timeAt(end) }, end + lagMs),
        series: [`${step.name}/${key}`],
      }
    })
  }

  #revisions(step: Step & Aggregation, input: Rows): Rows {
    const written = this.#given.results.get(step.name)!
    const { rows, finding } = checkRevisions(
      step,
      windowsOf(input, step.window),
      written,
      this.#lags.after(step),
    )
    this.finding ??= finding
    return this.#write(step.name, step, rows)
  }

  #lookUp({ name, table, isLeft }: Step & { kind: 'joinTable' }, rows: Rows): Rows {
    // Of two rows with the same time, the one that was written later counts.
    const places = new Map(this.#given.results.get(table)?.map((result, at) => [rowText(result), at]))
    const placeOf = (row: Row): number => places.get(rowText(row)) ?? 0
    const versions = this.#of(table).toSorted(
      (one, other) => one.timeMs - other.timeMs || placeOf(one) - placeOf(other),
    )
    const unreported: Row[] = []
    const joined = rows.flatMap((row) => {
      const found =
        versions.findLast(({ key, timeMs }) => key === row.key && timeMs <= row.timeMs)?.value ?? null
      if (found !== null || isLeft) return [{ ...row, value: combine(row.value, found) }]
      if (!this.#takeReport(name, 'no-row', row)) unreported.push(row)
      return []
    })
    if (unreported.length > 0)
      this.finding ??= ['all-accounted-for', `${name} does not report ${some(unreported.map(rowText))}`]
    return joined
  }

  #unreported(rows: Rows, step: string, reason: string): Rows {
    return rows.filter((row) => !(row.mayBeReported && this.#takeReport(step, reason, row)))
  }

  /** With `by`, a report has the record's own key. */
  #takeReport(step: string, reason: string, { key, value, timeMs }: Row): boolean {
    const at = this.unexplained.findIndex(
      (each) =>
        each.step === step &&
        each.reason === reason &&
        each.timeMs === timeMs &&
        (each.key === key || !this.#isPipeline) &&
        idOf(each.value) === idOf(value),
    )
    if (at >= 0) this.unexplained.splice(at, 1)
    return at >= 0
  }
}

function committed(rows: Rows): Rows {
  return rows.map((row) => ({ ...row, dueMs: row.dueMs + COMMIT_MS }))
}

/** A topic and a `process` step make the present order the one that breaks ties. */
function renumbered(rows: Rows): Rows {
  return rows.map((row) => ({ ...row, hasOvertaken: false }))
}

function retried(rows: Rows): Rows {
  return committed(rows.map((row) => ({ ...row, dueMs: row.dueMs + RETRY_DELAY_MS, series: [] })))
}

/** Rows that take different ways have no common order any more. */
function inBranch(row: Row, branch: string | number): Row {
  return { ...row, series: row.series.map((name) => `${name}/${branch}`) }
}

/** @param order `either` if the step may or may not sort */
function ordered(rows: Rows, order: 'event-time' | 'arrival' | 'either', lagMs: number): Rows {
  if (order === 'arrival') return rows
  const highest = new Map<string, number>()
  return rows
    .map((row) => {
      const hasOvertaken =
        row.hasOvertaken === true || row.series.some((name) => highest.get(name)! > row.timeMs)
      for (const name of row.series) highest.set(name, Math.max(row.timeMs, highest.get(name) ?? -Infinity))
      const hasPlace = !row.mayBeReported && !(order === 'either' && row.mayBeUnsorted)
      return {
        ...row,
        dueMs: Math.max(row.dueMs, row.timeMs + lagMs),
        series: hasPlace ? row.series : [],
        mayBeUnsorted: false,
        hasOvertaken,
      }
    })
    .toSorted((one, other) => one.timeMs - other.timeMs)
}

function deduplicate(rows: Rows): Rows {
  return [...Map.groupBy(rows, rowText).values()].map((copies) => {
    const { series, mayBeUnsorted, hasOvertaken = false } = copies[0]!
    const common = series.filter((name) => copies.every((copy) => copy.series.includes(name)))
    return { ...resultOf(copies, copies[0]!), series: common, mayBeUnsorted, hasOvertaken }
  })
}

/** The pairs of one partner keep the order of a series. A swapped row with that partner's time has no place, because a sort may swap it back. */
function join({ withinMs, isLeft }: Step & { kind: 'join' }, lefts: Rows, rights: Rows, lagMs: number): Rows {
  const seriesWith = (row: Row, partner: Row, name: string): readonly string[] =>
    row.mayBeUnsorted || row.mayBeReported || (row.hasOvertaken === true && row.timeMs <= partner.timeMs)
      ? []
      : inBranch(row, name).series
  return lefts.flatMap((left, leftAt) => {
    const { key } = left
    const pairs = rights.flatMap((right, rightAt) => {
      if (right.key !== key || Math.abs(right.timeMs - left.timeMs) > withinMs) return []
      const pair = {
        key,
        value: combine(left.value, right.value),
        timeMs: Math.max(left.timeMs, right.timeMs),
      }
      const series = [
        ...seriesWith(left, right, `right${rightAt}`),
        ...seriesWith(right, left, `left${leftAt}`),
      ]
      return [
        {
          ...resultOf([left, right], pair),
          series,
          hasOvertaken: left.hasOvertaken === true || right.hasOvertaken === true,
        },
      ]
    })
    if (pairs.length > 0 || !isLeft) return pairs
    return [resultOf([left], { ...left, value: combine(left.value, null) }, left.timeMs + lagMs)]
  })
}
