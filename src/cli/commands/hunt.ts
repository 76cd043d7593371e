/** `troupe hunt`: runs a hunt, shows its progress, and writes the report and the plan files. */

import { once } from 'node:events'
import { access, constants } from 'node:fs/promises'
import { constants as os } from 'node:os'
import { dirname, join } from 'node:path'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { makeDirectory } from '../../base/machine/make-directory.js'
import { failedStartHtml } from '../../faults/verdicts/report/diagnostics.js'
import { count } from '../../faults/verdicts/report/parts.js'
import { keyVariable, sharedKey } from '../../finders/hunt/drivers/learning-key.js'
import { ifRewritable, writeText } from '../../kernel/trace/drivers/save.js'
import { type HuntProgress, type HuntResult, hunt } from '../../library/hunt.js'
import type { Cluster } from '../../library/index.js'
import { exitCodeByOutcome, exitCodes } from '../exit-codes.js'
import { type HuntFlags, optionsOf } from '../hunt-options.js'
import { HuntOutput } from '../hunt-output.js'
import { replayCommand } from '../hunt-replay.js'
import { publish } from '../local-clusters/publish.js'
import { find } from '../local-clusters/registry.js'
import { print } from '../output.js'
import { progressBar } from '../progress.js'
import { clearProgress, note, showProgress } from '../report-output.js'

const barWidth = 20

export async function runHunt(flags: HuntFlags, command: readonly string[]): Promise<number> {
  const { out, report = join(out, flags.plan ? 'replay.html' : 'report.html'), junit, quiet } = flags
  const resultFile = join(out, 'hunt-result.json')
  const options = optionsOf(flags, command, await freeName(flags.name), resultFile)
  await makeFolders(out, report, junit)
  const stopped = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stopped.abort(128 + os.signals[signal]))
  const unpublished = new Map<string, Promise<unknown>>()
  const onCluster = async (cluster: Cluster, ended: AbortSignal): Promise<void> => {
    // A hunt that starts again with more nodes uses the same names.
    await unpublished.get(cluster.name)
    const unpublish = await publishHunt(cluster, flags.name !== undefined, () => stopped.abort(exitCodes.inconclusive))
    unpublished.set(cluster.name, Promise.allSettled([ended.aborted ? unpublish() : once(ended, 'abort').then(unpublish)]))
  }
  const output = new HuntOutput({
    resultFile: flags.plan ? undefined : resultFile,
    replayCommand: (planFile, result, isSaved) => replayCommand(flags, result.command, flags.plan ?? planFile, isSaved),
  })
  const [earlyReport, earlyJunit] = await Promise.all([report, junit].map(ifRewritable))
  const onResult = (result: HuntResult): Promise<void> => output.save(result, earlyReport, earlyJunit)
  let result: HuntResult | undefined
  try {
    result = await hunt({
      ...options,
      onCluster,
      ...(!flags.learnOnly && { onResult }),
      signal: stopped.signal,
      ...(!quiet && { onProgress, onProject: (choices) => choices.forEach(note) }),
    })
  } catch (error) {
    const html = failedStartHtml(error)
    const file = join(out, 'failed-start.html')
    if (html) await writeText(file, html)
    if (html && !quiet) note(`The pods, events and logs are in ${file}`)
    if (!stopped.signal.aborted) throw error
    result = Object(error).details?.result
  } finally {
    clearProgress()
    await Promise.all(unpublished.values())
  }
  if (!result) return stopped.signal.reason
  if (flags.learnOnly && result.points.length > 0 && !result.failuresWithoutFaults) {
    print(
      result,
      flags.json === true,
      ({ points }) => `Saved the runs without faults in ${options.learning}. They give ${count(points.length, 'point')}.`,
    )
    if (!sharedKey())
      process.stderr.write(`Only hunts in this directory can read them. For shards elsewhere, set ${keyVariable} in every job.\n`)
    return exitCodes.ok
  }
  if (!flags.learnOnly) await output.save(result, report, junit)
  output.print(result, flags, flags.learnOnly ? undefined : report)
  return stopped.signal.aborted ? stopped.signal.reason : exitCodeByOutcome[result.outcome]
}

async function freeName(name: string | undefined): Promise<string> {
  if (!(await find(name ?? 'hunt'))) return name ?? 'hunt'
  if (name === undefined) return `hunt-${process.pid}`
  throw new CodedError('InvalidOption', `Cannot start the hunt: cluster "${name}" is already running`)
}

export async function makeFolders(out: string, report: string, junit: string | undefined): Promise<void> {
  for (const folder of [out, dirname(report), ...(junit ? [dirname(junit)] : [])]) await writing(folder, makeWritable(folder))
}

async function makeWritable(folder: string): Promise<void> {
  makeDirectory(folder)
  await access(folder, constants.W_OK)
}

async function writing(path: string, work: Promise<void>): Promise<void> {
  await work.catch((error: unknown) => {
    throw new CodedError('FileUnusable', `Cannot write "${path}": ${messageOf(error)}`)
  })
}

/** Lets other commands find the cluster. Returns a function that undoes it. */
async function publishHunt(cluster: Cluster, isNameGiven: boolean, down: () => void): Promise<() => Promise<void>> {
  try {
    return (await publish(cluster, { name: cluster.name, ephemeral: true, startedAt: Date.now() }, down)).withdraw
  } catch (error) {
    // Hunts that start together, such as shards, all find the default name free.
    if (isNameGiven || codeOf(error) !== 'InvalidOption') throw error
    note(`${messageOf(error)}. The hunt goes on, but ps, kill and trace cannot reach it.`)
    return async () => {}
  }
}

/** Coarse, because it is an estimate. */
function timeLeft(ms: number): string {
  if (ms <= 55_000) return `${Math.max(5, Math.ceil(ms / 5_000) * 5)} s`
  const minutes = Math.round(ms / 60_000)
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}

function progressLine({ phase, done, of, findings, description, step, remainingMs }: HuntProgress): string {
  const left = remainingMs === undefined ? '' : remainingMs > 0 ? `, about ${timeLeft(remainingMs)} left` : ', finishing'
  return `${phase} ${done + 1}/${of}${findings > 0 ? `, ${findings} found` : ''}${left}: ${step ?? description}`
}

function onProgress(progress: HuntProgress): void {
  const { isTTY } = process.stderr
  const line = progressLine(progress)
  if (progress.notice) note(progress.notice)
  if (isTTY) showProgress(`${progressBar(progress.done / progress.of, barWidth)} ${line}`)
  else if (!progress.notice) showProgress(line)
}
