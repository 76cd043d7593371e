import type { Plan } from './plan.js'

/** The commands of a plan's steps, probes and clients that run on the host. */
export const hostCommandsOf = ({ steps, probes, clients = [] }: Plan): (readonly string[])[] => [
  ...steps.flatMap(({ fault }) => (fault.type === 'command' && !fault.pod ? [fault.command] : [])),
  ...probes.flatMap(({ check }) => (check.type === 'command' ? [check.command] : [])),
  ...clients.flatMap(({ command, pod }) => (pod ? [] : [command])),
]
