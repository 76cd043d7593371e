/** A demo's run as the parameters of a link, such as `seed=1&servers=3&at=900&actions=400.stop.S1_700.start.S1`. */
import { limits } from '../limits.js'
import { invalidLink, readParams, seedOf, timeOf } from '../link.js'
import type { Demo, Settings, TimedDemoAction } from './demo.js'

export interface DemoLink {
  readonly seed: string
  readonly settings: Settings
  readonly actions: readonly TimedDemoAction[]
  readonly at: number
}

export function formatDemoLink({ seed, settings, actions, at }: DemoLink): string {
  const list = actions.map(({ at, type, target }) => `${at}.${type}${target && `.${target}`}`).join('_')
  return new URLSearchParams({ seed, ...settings, at: String(at), ...(list && { actions: list }) }).toString()
}

/** Throws 'InvalidOption'. */
export function parseDemoLink(demo: Demo<unknown>, text: string): DemoLink {
  const params = readParams(text, ['seed', ...Object.keys(demo.settings), 'at', 'actions'])
  const settings = Object.entries(demo.settings).map(([name, { values }]) => {
    const value = params.get(name) ?? values[0]
    if (!values.includes(value)) throw invalidLink(`"${name}" must be one of ${values.join(', ')}`)
    return [name, value]
  })
  const actions = params.get('actions')?.split('_').map(parseAction) ?? []
  if (actions.length > limits.actions) throw invalidLink(`it has more than ${limits.actions} actions`)
  if (actions.some(({ at }, i) => at > (actions[i + 1]?.at ?? demo.virtualMsMax)))
    throw invalidLink(`its actions must be in order of time, up to ${demo.virtualMsMax} milliseconds`)
  return { seed: seedOf(params), settings: Object.fromEntries(settings), actions, at: timeOf(params, actions, demo.virtualMsMax) }
}

function parseAction(text: string, index: number): TimedDemoAction {
  const [, at, type, target = ''] = /^(\d+)\.([a-z]{1,20})(?:\.(\w{1,20}))?$/.exec(text) ?? []
  if (!type) throw invalidLink(`action ${index + 1} is damaged. Check that the whole link was copied`)
  return { at: Number(at), type, target }
}
