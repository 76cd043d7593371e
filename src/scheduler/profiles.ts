/** Profiles: one scheduler, several names pods may ask for, each with its own choice of plugins. */

import { CodedError } from '../base/errors.js'
import type { Plugin } from './framework/plugin.js'
import type { PluginArgs } from './framework/plugin-args.js'
import { Framework, type PluginChoice, type Services } from './framework/runtime.js'
import { type PluginName, pluginCatalog } from './plugins/catalog.js'

/** The methods of a plugin that make up each extension point. */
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
  /** What pods write in spec.schedulerName. */
  readonly schedulerName: string
  /** Plugins of the default profile that this one does without. */
  readonly disabled?: readonly PluginName[]
  /** Plugins that are left out at single extension points. */
  readonly disabledAt?: Readonly<Partial<Record<ExtensionPoint, readonly PluginName[]>>>
  readonly args?: PluginArgs
  /** Overrides the scheduler's value. */
  readonly percentageOfNodesToScore?: number
  /** Weights of scores other than the default profile's. */
  readonly weights?: Readonly<Partial<Record<PluginName, number>>>
}

/** Throws a CodedError for names that are unknown or used twice. */
export function createProfiles(
  profiles: readonly SchedulerProfile[],
  services: (schedulerName: string) => Services,
  more: readonly PluginChoice[] = [],
  first: readonly PluginChoice[] = [],
): ReadonlyMap<string, Framework> {
  const made = new Map<string, Framework>()
  for (const { schedulerName, disabled = [], disabledAt = {}, weights = {}, args = {} } of profiles) {
    if (made.has(schedulerName))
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
    made.set(schedulerName, new Framework(schedulerName, [...first, ...choices, ...more], { ...services(schedulerName), args }))
  }
  return made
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
