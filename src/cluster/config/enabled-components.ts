/** Decides which components run, from --disable and kube-controller-manager's --controllers. */
import { nearest } from '../../base/nearest.js'
import { refuse } from '../../kubernetes/flags/parse.js'

export interface EnabledComponents {
  readonly hasScheduler: boolean
  readonly hasKubelets: boolean
  readonly hasProxies: boolean
  readonly hasDns: boolean
  /** Names of the controllers that do not run. */
  readonly controllersOff: readonly string[]
}

const groups = ['scheduler', 'kubelet', 'proxy', 'dns', 'controllers']

/** `chosen` is the value of --controllers: '*', 'NAME' and '-NAME'. `known` lists all controllers. Throws 'InvalidOption'. */
export function enabledComponents(
  disabled: readonly string[],
  chosen: readonly string[] | undefined,
  known: readonly string[],
): EnabledComponents {
  const off = new Set<string>()
  for (const name of disabled) {
    if (groups.includes(name)) continue
    off.add(controllerNamed('--disable', name, known, groups))
  }
  if (chosen) {
    const named = chosen.filter((one) => one !== '*').map((one) => one.replace(/^-/, ''))
    for (const name of named) controllerNamed("kube-controller-manager's --controllers", name, known, [])
    // As in kube-controller-manager's IsControllerEnabled, a name takes precedence over '*'.
    for (const name of known) if (chosen.includes(`-${name}`) || !(chosen.includes(name) || chosen.includes('*'))) off.add(name)
  }
  return {
    hasScheduler: !disabled.includes('scheduler'),
    hasKubelets: !disabled.includes('kubelet'),
    hasProxies: !disabled.includes('proxy'),
    hasDns: !disabled.includes('dns'),
    controllersOff: disabled.includes('controllers') ? [...known] : known.filter((name) => off.has(name)),
  }
}

function controllerNamed(flag: string, name: string, known: readonly string[], others: readonly string[]): string {
  if (known.includes(name)) return name
  const near = nearest(name, [...known, ...others])
  const hint = near ? `did you mean ${near}?` : `valid names: ${[...others, ...known].join(', ')}`
  return refuse(flag, `${flag} names "${name}", which is not ${others.length > 0 ? 'an actor' : 'a controller'} of this cluster; ${hint}`)
}
