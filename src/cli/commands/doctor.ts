/** `troupe doctor`. */

import { dirname } from 'node:path'
import colors from 'picocolors'
import { CodedError } from '../../base/errors.js'
import { troupeVersion } from '../../base/version.js'
import { type Check, checkRuntimes } from '../../cluster/threads/drivers/runtime-checks.js'
import { checkDisk, existingPart } from '../doctor/disk.js'
import { checkKubectl } from '../doctor/kubectl.js'
import { checkRegistry, registryOf } from '../doctor/registry.js'
import { exitCodes } from '../exit-codes.js'
import { onInterrupt } from '../interrupt.js'
import { defaultDataDir } from '../local-clusters/registry.js'
import { print, wrap } from '../output.js'

interface DoctorOptions {
  readonly registry: string | false
  readonly timeout?: number
  readonly dataDir?: string
  readonly json?: boolean
}

interface Report {
  /** Whether no check has failed. */
  readonly ok: boolean
  /** The first of oci, process and sim that works. */
  readonly runtime: string
  readonly checks: readonly Check[]
}

export async function doctor(options: DoctorOptions): Promise<number> {
  const { timeout = 10_000, dataDir = dirname(defaultDataDir('troupe')), json = false } = options
  const registry = options.registry === false ? undefined : registryOf(options.registry)
  // The trial of a runtime must end by itself, to remove its files.
  const { signal, stopped } = onInterrupt()
  const [{ runtime, checks: runtimeChecks }, ...others] = await Promise.all([
    checkRuntimes(existingPart(dataDir)),
    checkRegistry(registry, timeout, signal),
    checkDisk(dataDir),
    checkKubectl(),
  ])
  if (signal.aborted) return (await stopped) || Promise.reject(new CodedError('Aborted', 'The checks were interrupted'))
  const checks = [...runtimeChecks, ...others.flat()]
  const ok = !checks.some(({ status }) => status === 'failed')
  print({ ok, runtime, checks, troupeVersion }, json, (report) => reportText(report, process.stdout.isTTY ? process.stdout.columns : 0))
  return ok ? exitCodes.ok : exitCodes.failed
}

const paint = { ok: colors.green, skipped: colors.dim, warning: colors.yellow, failed: colors.red }

/** `width` is 0 for a pipe. A fix is never wrapped, so that it can be copied. */
function reportText({ runtime, checks }: Report, width: number): string {
  const indent = ' '.repeat(21)
  const lines = checks.flatMap((check) => {
    const { name, status, message } = check
    const text = width ? wrap(message, Math.max(width - indent.length, 20)).join(`\n${indent}`) : message
    const fix = 'fix' in check ? [`${indent}Fix: ${check.fix.replaceAll('\n', `\n${indent}     `)}`] : []
    return [`${(width ? paint[status] : String)(status.padEnd(9))}${name.padEnd(12)}${text}`, ...fix]
  })
  const count = (status: Check['status']) => checks.filter((check) => check.status === status).length
  const next =
    runtime === 'oci'
      ? 'Start a cluster with "troupe start".'
      : '"troupe start" needs the oci runtime. Until that works, add "--in docker" for real images, or "--runtime sim" for pods that run nothing.'
  const summary = `${count('failed')} failed, ${count('warning')} with a warning. ${next}`
  return [...lines, '', `Troupe ${troupeVersion}`, summary].join('\n')
}
