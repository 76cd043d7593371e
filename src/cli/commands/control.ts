/** `troupe checkpoint`, `reset`, `clock`, `node` and `instance`. */

import type { Method } from '../../cluster/threads/control/methods.js'
import type { Fields } from '../../cluster/threads/control/wire.js'
import { exitCodes } from '../exit-codes.js'
import { registrationOf } from '../local-clusters/registry.js'
import { callWithin, type Result } from '../local-clusters/socket/call.js'
import { print, table } from '../output.js'

export interface ControlOptions {
  readonly name: string
  readonly timeout?: number
  readonly json?: boolean
}

interface AddOptions extends ControlOptions {
  readonly label?: Readonly<Record<string, string>>
  readonly capacity?: Readonly<Record<string, string>>
  readonly taint: readonly string[]
}

/** Calls a method of the cluster that the options name. */
export async function send<Name extends Method>(
  { name, timeout = 30_000 }: ControlOptions,
  method: Name,
  fields: Fields = {},
): Promise<Result<Name>> {
  return callWithin((await registrationOf(name)).socket, method, fields, timeout)
}

function done(message: string): number {
  process.stderr.write(`${message}\n`)
  return exitCodes.ok
}

export async function checkpoint(options: ControlOptions, name: string): Promise<number> {
  await send(options, 'checkpoint', { name })
  return done(`Saved checkpoint "${name}"`)
}

export async function reset(options: ControlOptions, name: string | undefined): Promise<number> {
  await send(options, 'reset', { checkpoint: name })
  return done(`Reset cluster "${options.name}" to ${name === undefined ? 'its state after start' : `checkpoint "${name}"`}`)
}

export async function clock(options: ControlOptions, duration?: string): Promise<number> {
  if (duration !== undefined) await send(options, 'clock.advance', { duration })
  print({ now: await send(options, 'clock.now') }, options.json === true, ({ now }) => now)
  return exitCodes.ok
}

export async function listNodes(options: ControlOptions): Promise<number> {
  print(await send(options, 'nodes.list'), options.json === true, (nodes) =>
    table(
      ['NAME', 'STATE'],
      nodes.map(({ name, state }) => [name, state]),
    ),
  )
  return exitCodes.ok
}

export async function addNode(options: AddOptions, name: string | undefined): Promise<number> {
  const { label: labels = {}, capacity = {}, taint: taints } = options
  const node = await send(options, 'nodes.add', { labels, capacity, taints, ...(name === undefined ? {} : { name }) })
  print(node, options.json === true, ({ metadata }) => metadata.name)
  return exitCodes.ok
}

export async function changeNode(options: ControlOptions, verb: 'stop' | 'start' | 'remove', name: string): Promise<number> {
  await send(options, `nodes.${verb}`, { name })
  return done(`Node "${name}" is ${{ stop: 'stopped', start: 'ready', remove: 'removed' }[verb]}`)
}

export async function listInstances(options: ControlOptions): Promise<number> {
  print(await send(options, 'cloud.instances'), options.json === true, (instances) =>
    table(
      ['NAME', 'STATE', 'ZONE', 'ADDRESS', 'POD-CIDR'],
      instances.map(({ name, state, zone, address, podCidr }) => [name, state, zone, address, podCidr]),
    ),
  )
  return exitCodes.ok
}

export async function deleteInstance(options: ControlOptions, name: string): Promise<number> {
  await send(options, 'cloud.deleteInstance', { name })
  return done(`Instance "${name}" is deleted`)
}
