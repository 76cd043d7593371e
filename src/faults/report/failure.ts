/** The failure of a chaos run as a problem of the report: what went wrong, its steps, the evidence and the replay. */
import { causeLines } from '../causes.js'
import { violationLines } from '../contention/result.js'
import type { Shrunk } from '../live-shrink.js'
import { describeStep } from '../plan/describe-fault.js'
import type { Plan } from '../plan/plan.js'
import type { ChaosResult } from '../result.js'
import { anomalyBlocks } from '../verdicts/report/history.js'
import type { Block, ReportProblem } from '../verdicts/report/model.js'
import { count } from '../verdicts/report/parts.js'
import { plainReasons } from './loss.js'

/** What the command knows about a failure, beside the run's result. */
export interface FailureContext {
  readonly shrunk?: (Shrunk & { readonly advice?: string | undefined }) | undefined
  /** The command that replays the failure. */
  readonly replay?: string | undefined
  /** Returns the file in which a client's history is saved. */
  readonly historyOf?: ((client: string) => string) | undefined
}

const linesMax = { steps: 10, reasons: 5, evidence: 16, output: 10 }

export function failureOfRun(result: ChaosResult, { shrunk, replay, historyOf }: FailureContext): ReportProblem {
  const { plan, verdict, clients = [], contention, causes } = result
  const [headline = 'the run failed', ...others] = plainReasons(result)
  const unsafe = verdict.within === 'unsafe' ? ['The plan has unsafe faults, so failures and data loss are possible without a bug.'] : []
  return {
    status: 'failed',
    headline,
    blocks: [
      { title: 'Also', lines: others, linesMax: linesMax.reasons },
      ...faultBlocks(plan, shrunk),
      { title: 'Note', lines: unsafe },
      ...clients.flatMap(({ name, anomaly }) => (anomaly ? anomalyBlocks(anomaly, historyOf?.(name)) : [])),
      { title: 'Evidence', lines: violationLines(contention), form: 'aligned', linesMax: linesMax.evidence },
      { title: 'Causes', lines: causeLines(causes), form: 'aligned', linesMax: linesMax.evidence },
      outputBlock(result),
      { title: 'Replay', lines: replay ? [replay] : [], form: 'verbatim' },
    ],
  }
}

/** The fewest steps that are known to cause the failure. */
export const faultBlocks = (plan: Plan, shrunk: FailureContext['shrunk']): Block[] => [
  { title: 'Faults', lines: (shrunk?.plan ?? plan).steps.map(describeStep), linesMax: linesMax.steps },
  ...(shrunk ? [shrinkingBlock(plan, shrunk)] : []),
]

function shrinkingBlock(original: Plan, { plan, runs, symptom, stopped, advice }: NonNullable<FailureContext['shrunk']>): Block {
  const kept = `${plan.steps.length} of ${count(original.steps.length, 'step')} after ${count(runs, 'run')}, with the symptom: ${symptom}`
  if (stopped) return { title: 'Shrinking', lines: [`It stopped early: ${stopped}.`, ...(advice ? [advice] : [])] }
  if (plan.steps.length === 0) return { title: 'Faults', lines: ['none: it also fails without any fault'] }
  return { title: 'Shrinking', lines: [kept], linesMax: 0 }
}

/** The last output of the probes that failed, and of the clients that neither passed nor showed an anomaly. */
export function outputBlock({ probes, clients = [] }: ChaosResult): Block {
  const quoted = (source: string, output: string | undefined): string[] =>
    output
      ? [
          source,
          ...output
            .trimEnd()
            .split('\n')
            .slice(-linesMax.output)
            .map((line) => `  ${line.replace(/\p{Cc}/gu, ' ')}`),
        ]
      : []
  const lines = [
    ...probes.flatMap(({ name, phase, lastOutput }) => quoted(`probe "${name}" ${phase} the plan, last failure:`, lastOutput)),
    ...clients.flatMap(({ name, outcome, anomaly, stderr }) =>
      outcome === 'passed' || anomaly ? [] : quoted(`client "${name}":`, stderr),
    ),
  ]
  return { title: 'Output', lines, form: 'aligned' }
}
