/** Reads a kubescheduler.config.k8s.io/v1 KubeSchedulerConfiguration. A field that the scheduler cannot honour is an error. */
import type { ElectionSettings } from '../../client/leadership.js'
import { asFields, asText, type Fields, Place, type ReadFile, readDocument } from './document.js'
import { readLeaderElection } from './leader-election.js'
import { readExtenders } from './scheduler-extenders.js'
import { integer, list, object, oneOf, type Reader, requiresName, unsupported } from './scheduler-fields.js'
import { readPluginConfig } from './scheduler-plugin-args.js'

/** Has the shape of SchedulerConfig in src/scheduler. */
export interface SchedulerSettings {
  readonly gatesOn?: readonly string[]
  readonly profiles?: readonly SchedulerProfileSettings[]
  readonly extenders?: readonly Fields[]
  readonly percentageOfNodesToScore?: number
  readonly podInitialBackoffSeconds?: number
  readonly podMaxBackoffSeconds?: number
}

export interface SchedulerProfileSettings {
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
  const { apiVersion: _version, kind: _kind, ...fields } = readDocument(file, text, header)
  const place = new Place(file)
  const {
    clientConnection = {},
    profiles = [],
    extenders,
    ...rest
  } = object({
    leaderElection: readLeaderElection,
    clientConnection: asFields,
    parallelism: unsupported('the scheduler runs on one thread'),
    percentageOfNodesToScore: integer(0, 100),
    podInitialBackoffSeconds: integer(1),
    podMaxBackoffSeconds: integer(1),
    profiles: list(profileReader(plugins), ({ schedulerName }) => schedulerName),
    extenders: (value, at) => readExtenders(value, at, read ?? (() => at.fail('cannot read TLS files'))),
  })(fields, place)
  if (Object.keys(clientConnection).length > 0)
    place.field('clientConnection').fail('not supported: the scheduler reaches the API server through actor messages')
  if (!extenders?.configs.length) return { ...rest, ...(profiles.length > 0 ? { profiles } : {}) }
  const groupGate = gatesOn.find((gate) => gate === 'GangScheduling' || gate === 'TopologyAwareWorkloadScheduling')
  if (groupGate) place.field('extenders').fail(`cannot be combined with the ${groupGate} feature gate`)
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

function profileReader(known: readonly string[]): Reader<SchedulerProfileSettings> {
  const entries = (...names: string[]) => list(object({ name: oneOf(...names), weight: integer(0) }, requiresName))
  const pluginSet: Reader<PluginSet> = object({ enabled: entries(...known), disabled: entries(...known, '*') })
  const read = object({
    schedulerName: asText,
    percentageOfNodesToScore: integer(0, 100),
    plugins: object(Object.fromEntries(['multiPoint', ...points].map((point) => [point, pluginSet]))),
    pluginConfig: readPluginConfig,
  })
  return (value, place) => {
    const { plugins = {}, pluginConfig: args = {}, ...rest } = read(value, place)
    // The set of an extension point overrides multiPoint, which overrides the default.
    const runs = (name: string, point: string) => isEnabled(plugins[point], name) ?? isEnabled(plugins.multiPoint, name) ?? true
    if (!runs('PrioritySort', 'queueSort')) place.field('plugins').fail('PrioritySort must be enabled: it is the only queueSort plugin')
    const weighted = [...(plugins.multiPoint?.enabled ?? []), ...(plugins.score?.enabled ?? [])]
    return {
      ...defaultProfile,
      ...rest,
      args,
      disabled: known.filter((name) => !points.some((point) => runs(name, point))),
      disabledAt: Object.fromEntries(points.map((point) => [point, known.filter((name) => !runs(name, point))])),
      weights: Object.fromEntries(weighted.map(({ name, weight }) => [name, weight || 1])),
    }
  }
}

/** Undefined if the set does not mention the plugin. */
function isEnabled(set: PluginSet | undefined, plugin: string): boolean | undefined {
  if (set?.enabled?.some(({ name }) => name === plugin)) return true
  return set?.disabled?.some(({ name }) => name === plugin || name === '*') ? false : undefined
}
