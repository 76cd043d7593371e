/** Reads and validates a workload. All its files are read once, before the cluster starts. */

import { CodedError } from '../../base/errors.js'
import { isRecord } from '../../base/records.js'
import type { ManifestSource } from '../../cluster/config/manifest-source.js'
import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import type { NamespaceOptions } from '../../cluster/threads/handle/options.js'
import type { Cluster } from '../../cluster/threads/types.js'
import { parseDuration } from '../../faults/verdicts/duration.js'
import { isSame } from '../../faults/verdicts/invariants/kubernetes/same.js'
import { isCommand } from './options.js'
import type { Files } from './ports.js'
import { withAddress } from './service/address.js'
import type { HuntOptions, SampleChange } from './types.js'

export interface Step {
  readonly description: string
  /** Names of the objects that it changes. Absent for a wait. */
  readonly names?: readonly string[]
  /** TYPE/NAME of the object that it waits for. */
  readonly ref?: string
  readonly options?: NamespaceOptions
  /** `serviceUrl` replaces `{service}` in what the step writes. */
  run(cluster: Cluster, options: NamespaceOptions, serviceUrl?: string): Promise<unknown>
}

/** Of a workload that is made from a sample. */
interface Generated {
  readonly object: Unstructured
  readonly changes: readonly SampleChange[]
  /** The API server's reasons, by the step's description. Runs add to it. */
  readonly rejections: ReadonlyMap<string, string>
}

/** With `waitsForPods`, a state is checked only when no pod is starting or stopping. */
export type Workload =
  | { readonly steps: readonly Step[]; readonly waitsForPods?: boolean; readonly generated?: Generated }
  | { readonly command: readonly string[] }

const forms = ['apply', 'delete', 'merge,patch', 'for,wait', 'equals,field,wait']
const stepsMax = 1_000
const expectedSteps = `expected a list of 1 to ${stepsMax} steps, such as "- apply: widget.yaml", or "command: [PROGRAM, ARG]"`
const invalid = (origin: string, problem: string): CodedError => new CodedError('InvalidWorkload', `Cannot read ${origin}: ${problem}`)
const isRef = (value: unknown): value is string => typeof value === 'string' && /^\w[\w.-]*\/[^/\s]+$/.test(value)

/** The steps from this change on, or all. */
export function stepsFrom(steps: readonly Step[], change: number | undefined): readonly Step[] {
  const positions = steps.flatMap(({ names }, i) => (names ? [i] : []))
  return change === undefined ? steps : steps.slice(positions[change - 1])
}

/** The steps up to this change, with its wait steps. */
export function stepsThrough(steps: readonly Step[], change: number): readonly Step[] {
  return steps.slice(0, steps.flatMap(({ names }, i) => (names ? [i] : []))[change])
}

export async function readWorkload(given: HuntOptions['workload'], files: Files): Promise<Workload> {
  const file = typeof given === 'string' ? given : undefined
  const origin = file === undefined ? 'the workload' : `"${file}"`
  const document = file === undefined ? given : await files.readDocument(file)
  const { command, steps: list = document } =
    isRecord(document) && Object.keys(document).length === 1 ? document : ({} as Record<string, unknown>)
  if (isCommand(command)) return { command }
  if (!Array.isArray(list) || list.length === 0 || list.length > stepsMax) throw invalid(origin, expectedSteps)
  const steps: Step[] = []
  for (const [i, step] of list.entries()) steps.push(await readStep(step, `step ${i + 1} of ${origin}`, file, files))
  return { steps }
}

async function readStep(given: unknown, origin: string, file: string | undefined, files: Files): Promise<Step> {
  if (!isRecord(given)) throw invalid(origin, 'expected an object with apply, patch, delete or wait')
  const empty = Object.keys(given).find((key) => given[key] === null && key !== 'equals')
  if (empty !== undefined) throw invalid(origin, `${empty} has no value`)
  const { namespace, timeout, ...fields } = given
  const keys = Object.keys(fields).sort()
  if (!forms.includes(keys.join()))
    throw invalid(origin, `found {${keys.join(', ')}}; expected {apply}, {delete}, {patch, merge}, {wait, for} or {wait, field, equals}`)
  const timeoutMs = (typeof timeout === 'string' ? parseDuration(timeout) : undefined) ?? 0
  if (timeout !== undefined && timeoutMs <= 0) throw invalid(origin, 'timeout must be a duration with a unit, such as 30s or 500ms')
  if (namespace !== undefined && typeof namespace !== 'string') throw invalid(origin, 'namespace must be a string')
  const options = { ...(namespace ? { namespace } : {}), ...(timeoutMs ? { timeoutMs } : {}) }
  if ('wait' in fields) return { ...waitStep(fields, origin), ref: String(fields['wait']), options }
  if ('patch' in fields) return { ...patchStep(fields, origin), options }
  const verb = 'apply' in fields ? 'apply' : 'delete'
  const source = fields[verb]
  if (verb === 'delete' && isRef(source) && !/\.(ya?ml|json)$/.test(source)) return { ...deleteStep(source), options }
  const located = [source]
    .flat()
    .map((part) => (file && typeof part === 'string' && !/\n|: /.test(part) ? files.besideFile(file, part) : part))
  const objects = await files.readManifests(located as ManifestSource)
  if (objects.length === 0) throw invalid(origin, `there is no object to ${verb}`)
  return {
    description: `${verb} ${objects.map(({ kind, metadata }) => `${kind.toLowerCase()}/${metadata.name ?? metadata.generateName}`).join(', ')}`,
    names: objects.map(({ metadata }) => metadata.name ?? ''),
    options,
    run: (cluster, call, serviceUrl) => cluster[verb](withAddress(objects, serviceUrl), call),
  }
}

function deleteStep(ref: string): Step {
  return {
    description: `delete ${ref}`,
    ref,
    names: ref.split('/').slice(1),
    run: async (cluster, options) => cluster.delete(await cluster.client.get(ref, options), options),
  }
}

function patchStep({ patch: ref, merge }: Record<string, unknown>, origin: string): Step {
  if (!isRef(ref) || !isRecord(merge)) throw invalid(origin, 'patch must be TYPE/NAME, and merge an object')
  return {
    description: `patch ${ref}`,
    names: ref.split('/').slice(1),
    run: (cluster, options, serviceUrl) => cluster.client.patch(ref, withAddress(merge, serviceUrl), options),
  }
}

function waitStep({ wait: ref, for: condition, field, equals }: Record<string, unknown>, origin: string): Step {
  if (!isRef(ref)) throw invalid(origin, 'wait must be TYPE/NAME')
  if (typeof condition === 'string')
    return { description: `wait for ${ref} (${condition})`, run: (cluster, options) => cluster.waitFor(ref, condition, options) }
  if (typeof field !== 'string') throw invalid(origin, 'for and field must be strings')
  const holds = (object: Unstructured): boolean =>
    isSame(
      field.split('.').reduce((value, key) => value?.[key], object),
      equals,
    )
  return {
    description: `wait for ${ref} (${field} = ${JSON.stringify(equals)})`,
    run: (cluster, options) => cluster.waitFor(ref, holds, options),
  }
}
