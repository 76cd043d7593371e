/** Reads the table of feature gates, and decides whether a gate is on in a component. */
import { defaultKubernetesVersion, type KubernetesVersion, minorOf, type Versioned } from '../../../base/kubernetes-version.js'
import { allGates, type GateName } from './table.js'

export type { GateName }

/** A gate as one release defines it. */
interface GateState {
  readonly stage: 'Alpha' | 'Beta' | 'GA' | 'Deprecated'
  readonly isOn: boolean
  readonly isLocked: boolean
}

/** The part of a component's configuration that decides its gates. */
export interface Gates extends Versioned {
  /** Gates that were turned on, against the release's default. */
  readonly gatesOn?: readonly string[] | undefined
  /** Gates that were turned off. */
  readonly gatesOff?: readonly string[] | undefined
}

export const gateTable = allGates

export const isGateName = (name: string): name is GateName => Object.hasOwn(gateTable, name)

function historyAt(name: GateName, version: KubernetesVersion): GateState | undefined {
  const steps = gateTable[name].history.split(', ').map((step) => step.split(' '))
  const [, stage, value, lock] = steps.findLast(([since]) => minorOf(since) <= minorOf(version)) ?? []
  return stage ? { stage: stage as GateState['stage'], isOn: value === 'on', isLocked: lock !== undefined } : undefined
}

/** Returns undefined if the release does not have the gate. */
export function gateAt(name: GateName, version: KubernetesVersion): GateState | undefined {
  const { added, removed } = gateTable[name]
  const isAbsent = (added && minorOf(version) < minorOf(added)) || (removed && minorOf(version) >= minorOf(removed))
  return isAbsent ? undefined : historyAt(name, version)
}

const defaults: Partial<Record<KubernetesVersion, Map<GateName, boolean>>> = {}

/** For a gate that the release does not have, reports how the release behaves. */
export function isGateOn(name: GateName, { kubernetesVersion = defaultKubernetesVersion, gatesOn, gatesOff }: Gates): boolean {
  if (gatesOff?.includes(name)) return false
  if (gatesOn?.includes(name)) return true
  const known = (defaults[kubernetesVersion] ??= new Map())
  if (!known.has(name)) known.set(name, historyAt(name, kubernetesVersion)?.isOn ?? false)
  return known.get(name) === true
}

/** Copies the gates out of a larger configuration. */
export const gatesOf = ({ kubernetesVersion, gatesOn, gatesOff }: Gates): Gates => ({ kubernetesVersion, gatesOn, gatesOff })
