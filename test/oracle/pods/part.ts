/** The part `pods` of `npm run oracle`. It runs in a child process, because the test hosts need namespaces of their own. */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { missingContainerd } from '../../support/containerd.js'
import { missingForHosts } from '../../support/hosts.js'
import { missingUpstream } from '../../support/upstream-kubelet.js'
import type { Score } from '../compare.js'
import { sequenceNamed, sequenceNames } from './sequences.js'

export interface PodsRequest {
  readonly names: readonly string[]
  readonly self: boolean
  /** How many differences to shrink. */
  readonly shrunkMax: number
}

interface PodsOptions {
  readonly seed?: string
  readonly count?: string
  readonly case?: readonly string[]
  readonly self?: boolean
  readonly quick?: boolean
}

export async function runPods(options: PodsOptions): Promise<{ release: string; scores: Record<string, Score> }> {
  const names = options.case?.map((name) => sequenceNamed(name).name) ?? sequenceNames(options.seed ?? '1', Number(options.count ?? 50))
  const missing = missingUpstream || missingForHosts() || missingContainerd
  if (missing) throw new Error(missing)
  const request: PodsRequest = { names, self: options.self ?? false, shrunkMax: options.quick || options.self ? 0 : 3 }
  const programs = ['../../support/host-launcher.js', './program.js'].map((file) => fileURLToPath(new URL(file, import.meta.url)))
  const args = ['setpriv', '--pdeathsig=TERM', process.execPath, ...programs, JSON.stringify(request)]
  const { stdout } = await promisify(execFile)('setsid', args, { maxBuffer: 2 ** 26 }).catch((error) => {
    throw new Error(error.stderr || error.message)
  })
  return JSON.parse(stdout)
}
