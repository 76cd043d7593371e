/** Reads a kubescheduler.config.k8s.io/v1 KubeSchedulerConfiguration. A field that the scheduler cannot honour is an error. */

import { anyObject, convert, list, type Schema, string } from '../../base/schema.js'
import type { ElectionSettings } from '../../kubernetes/client/leadership.js'
import { type Fields, fileError, type ReadFile, readConfiguration, struct } from '../../kubernetes/flags/document.js'
import { leaderElection } from './leader-election.js'
import { extendersSchema } from './scheduler-extenders.js'
import { between, checkedStruct, requiresName, supported, uniqueList, unsupported } from './scheduler-fields.js'
import { pluginConfig } from './scheduler-plugin-args.js'

/** Has the shape of SchedulerConfig in src/kubernetes/scheduler. */
export interface SchedulerSettings {
  readonly gatesOn?: readonly string[]
  readonly gatesOff?: readonly string[]
  readonly profiles?: readonly SchedulerProfileSettings[]
  readonly extenders?: readonly Fields[]
  readonly percentageOfNodesToScore?: number
  readonly podInitialBackoffSeconds?: number
  readonly podMaxBackoffSeconds?: number
}

interface SchedulerProfileSettings {
  readonly schedulerName: string
  readonly disabled: readonly string[]
  readonly disabledAt?: Readonly<Record<string, readonly string[]>>
  readonly weights: Readonly<Record<string, number>>
  readonly args?: Readonly<Record<string, Fields>>
  readonly percentageOfNodesToScore?: number
}

const points = [
  'preEnqueue',
  'queueSort',
  'preFilter',
  'filter',
  'postFilter',
  'preScore',
  'score',
  'reserve',
  'permit',
  'preBind',
  'bind',
  'postBind',
]
const defaultProfile: SchedulerProfileSettings = { schedulerName: 'default-scheduler', disabled: [], weights: {} }

/** `plugins` lists the known plugin names. Throws code 'FileUnusable'. */
export function readSchedulerConfiguration(
  file: string,
  text: string,
  plugins: readonly string[],
  read?: ReadFile,
  gatesOn: readonly string[] = [],
): SchedulerSettings & { readonly leaderElection?: ElectionSettings } {
  const header = { apiVersions: ['kubescheduler.config.k8s.io/v1'], kind: 'KubeSchedulerConfiguration' }
  const schema = struct({
    leaderElection,
    clientConnection: anyObject,
    parallelism: unsupported('the scheduler runs on one thread'),
    percentageOfNodesToScore: between(0, 100),
    podInitialBackoffSeconds: between(1),
    podMaxBackoffSeconds: between(1),
    profiles: uniqueList(profileSchema(plugins), ({ schedulerName }) => schedulerName),
    extenders: extendersSchema(read),
  })
  const { clientConnection = {}, profiles = [], extenders, ...rest } = readConfiguration(file, text, header, schema)
  if (Object.keys(clientConnection).length > 0)
    throw fileError(file, 'not supported: the scheduler reaches the API server through actor messages', 'clientConnection')
  if (!extenders?.configs.length) return { ...rest, ...(profiles.length > 0 ? { profiles } : {}) }
  const groupGate = gatesOn.find((gate) => gate === 'GangScheduling' || gate === 'TopologyAwareWorkloadScheduling')
  if (groupGate) throw fileError(file, `cannot be combined with the ${groupGate} feature gate`, 'extenders')
  const all = profiles.length > 0 ? profiles : [defaultProfile]
  return { ...rest, extenders: extenders.configs, profiles: all.map((one) => ignoring(extenders.ignoredResources, one)) }
}

function ignoring(resources: readonly string[], profile: SchedulerProfileSettings): SchedulerProfileSettings {
  const fit = profile.args?.NodeResourcesFit
  const ignoredResources = [fit?.ignoredResources ?? [], resources].flat()
  return { ...profile, args: { ...profile.args, NodeResourcesFit: { ...fit, ignoredResources } } }
}

interface PluginSet {
  readonly enabled?: readonly { readonly name?: string; readonly weight?: number }[]
  readonly disabled?: readonly { readonly name?: string }[]
}

function profileSchema(known: readonly string[]): Schema<SchedulerProfileSettings> {
  const entries = (...names: string[]) => list(checkedStruct({ name: supported(...names), weight: between(0) }, requiresName))
  const pluginSet: Schema<PluginSet> = struct({ enabled: entries(...known), disabled: entries(...known, '*') })
  const fields = struct({
    schedulerName: string,
    percentageOfNodesToScore: between(0, 100),
    plugins: struct(Object.fromEntries(['multiPoint', ...points].map((point) => [point, pluginSet]))),
    pluginConfig,
  })
  return convert(fields, ({ plugins: sets, pluginConfig: args = {}, ...rest }, fail) => {
    const plugins: Readonly<Record<string, PluginSet | undefined>> = sets ?? {}
    // The set of an extension point overrides multiPoint, which overrides the default.
    const runs = (name: string, point: string) => isEnabled(plugins[point], name) ?? isEnabled(plugins.multiPoint, name) ?? true
    if (!runs('PrioritySort', 'queueSort')) fail('PrioritySort must be enabled: it is the only queueSort plugin', 'plugins')
    const weighted = [...(plugins.multiPoint?.enabled ?? []), ...(plugins.score?.enabled ?? [])]
    return {
      ...defaultProfile,
      ...rest,
      args,
      disabled: known.filter((name) => !points.some((point) => runs(name, point))),
      disabledAt: Object.fromEntries(points.map((point) => [point, known.filter((name) => !runs(name, point))])),
      weights: Object.fromEntries(weighted.map(({ name, weight }) => [name, weight || 1])),
    }
  })
}

/** Undefined if the set does not mention the plugin. */
function isEnabled(set: PluginSet | undefined, plugin: string): boolean | undefined {
  if (set?.enabled?.some(({ name }) => name === plugin)) return true
  return set?.disabled?.some(({ name }) => name === plugin || name === '*') ? false : undefined
}
