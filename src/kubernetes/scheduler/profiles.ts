/** Builds the scheduler's profiles. Each has a scheduler name that pods can select, and its own set of plugins. */

import { CodedError } from '../../base/errors.js'
import { type Gates, isGateOn } from '../api/gates/history.js'
import type { Plugin } from './framework/plugin.js'
import type { PluginArgs } from './framework/plugin-args.js'
import { Framework, type PluginChoice, type Services } from './framework/runtime.js'
import { type PluginName, pluginCatalog } from './plugins/catalog.js'

/** The plugin methods that belong to each extension point. */
const methodsAt = {
  preEnqueue: ['preEnqueue'],
  queueSort: ['before'],
  preFilter: ['preFilter'],
  filter: ['filter'],
  postFilter: ['postFilter', 'podGroupPostFilter'],
  preScore: ['preScore'],
  score: ['score'],
  reserve: ['reserve', 'unreserve'],
  permit: ['permit'],
  preBind: ['preBind'],
  bind: ['bind'],
  postBind: ['postBind'],
} as const

type ExtensionPoint = keyof typeof methodsAt

export interface SchedulerProfile {
  /** The value of spec.schedulerName that selects this profile. */
  readonly schedulerName: string
  /** Default plugins to disable. */
  readonly disabled?: readonly PluginName[]
  /** Plugins to disable at individual extension points. */
  readonly disabledAt?: Readonly<Partial<Record<ExtensionPoint, readonly PluginName[]>>>
  readonly args?: PluginArgs
  /** Overrides the scheduler's value. */
  readonly percentageOfNodesToScore?: number
  /** Overrides the default score weights. */
  readonly weights?: Readonly<Partial<Record<PluginName, number>>>
}

/** Disables the plugins whose feature gate is off. */
export function withoutGatedPlugins(profiles: readonly SchedulerProfile[], gates: Gates): SchedulerProfile[] {
  const off: PluginName[] = []
  if (!isGateOn('DynamicResourceAllocation', gates)) off.push('DynamicResources')
  if (!isGateOn('NodeDeclaredFeatures', gates)) off.push('NodeDeclaredFeatures')
  return profiles.map((profile) => ({ ...profile, disabled: [...(profile.disabled ?? []), ...off] }))
}

/** Throws CodedError for an unknown plugin or a duplicate profile name. */
export function createProfiles(
  profiles: readonly SchedulerProfile[],
  services: (schedulerName: string) => Services,
  more: readonly PluginChoice[] = [],
  first: readonly PluginChoice[] = [],
): ReadonlyMap<string, Framework> {
  const frameworks = new Map<string, Framework>()
  for (const { schedulerName, disabled = [], disabledAt = {}, weights = {}, args = {} } of profiles) {
    if (frameworks.has(schedulerName))
      throw new CodedError('BadConfig', `Cannot configure the scheduler: two profiles are named "${schedulerName}"`)
    for (const name of [...disabled, ...Object.keys(weights)])
      if (!Object.hasOwn(pluginCatalog, name)) throw new CodedError('BadConfig', `Cannot configure the scheduler: unknown plugin "${name}"`)
    const names = (Object.keys(pluginCatalog) as PluginName[]).filter((name) => !disabled.includes(name))
    const choices = names.map(
      (name): PluginChoice => ({
        factory: (handle) => restrict(pluginCatalog[name].factory(handle), disabledAt),
        weight: weights[name] ?? pluginCatalog[name].weight,
      }),
    )
    frameworks.set(schedulerName, new Framework(schedulerName, [...first, ...choices, ...more], { ...services(schedulerName), args }))
  }
  return frameworks
}

/** Removes the disabled extension points from a new plugin. */
function restrict(plugin: Plugin, disabledAt: NonNullable<SchedulerProfile['disabledAt']>): Plugin {
  const isDisabled = (point: ExtensionPoint) => disabledAt[point]?.includes(plugin.name as PluginName)
  for (const point of Object.keys(methodsAt) as ExtensionPoint[]) {
    // Filter and Score read the state that PreFilter and PreScore write.
    const isNeeded = (point === 'preFilter' && !isDisabled('filter')) || (point === 'preScore' && !isDisabled('score'))
    if (isDisabled(point) && !isNeeded) for (const method of methodsAt[point]) delete plugin[method]
  }
  return plugin
}
