/** Chooses the stand-in for a connection or an exec. The first match wins. */
import { matchesGlob } from '../../../base/glob.js'
import type { StandIn } from './config.js'

const selectors = ['namespace', 'pod', 'container', 'image'] as const
export type RunningContainer = Readonly<Record<(typeof selectors)[number], string>>

const selects = (standIn: StandIn, target: RunningContainer): boolean =>
  selectors.every((key) => matchesGlob(standIn[key] ?? '*', target[key]))

export const standInForPort = (list: readonly StandIn[], containers: readonly RunningContainer[], port: number): StandIn | undefined =>
  list.find((one) => one.ports?.includes(port) && containers.some((container) => selects(one, container)))

export const standInForExec = (list: readonly StandIn[], container: RunningContainer, command: readonly string[]): StandIn | undefined =>
  list.find((one) => one.exec !== undefined && matchesGlob(one.exec, command.join(' ')) && selects(one, container))
