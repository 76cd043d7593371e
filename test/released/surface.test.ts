/** Every command, flag, exported value and control method of the releases since 0.2.0 still exists. */
import type { Command } from 'commander'
import t from 'tap'
import { buildProgram } from '../../src/cli/program/program.js'
import { factsOf, type Method, optionsOf } from '../../src/cluster/threads/control/methods.js'
import { unpack } from './unpack.js'

const surfaces = [unpack('86567b78-surface'), unpack('511416de-surface'), unpack('acc79a6f-surface')]
const released = (file: string) => surfaces.flatMap(({ json }) => Object.entries<string[]>(json(file)))
const missing = (old: string[], now: readonly string[]) => old.filter((name) => !now.includes(name))

t.test('commands and flags', async (t) => {
  const program = buildProgram(async () => {})
  const below = (parent: Command, name: string) => parent?.commands.find((one) => [one.name(), ...one.aliases()].includes(name))
  for (const [path, flags] of released('flags.json')) {
    const command = path.split(' ').reduce(below, program)
    const now = command?.options.flatMap(({ short, long }) => [short, long])
    t.strictSame(now && missing(flags, now), [], `troupe ${path}`)
  }
})

t.test('exported values', async (t) => {
  for (const [entry, names] of released('exports.json')) t.strictSame(missing(names, Object.keys(await import(entry))), [], entry)
})

t.test('the fields of control methods', async (t) => {
  for (const [method, fields] of released('methods.json')) {
    const facts = factsOf(method)
    t.strictSame(facts && missing(fields, [...facts.args, ...(optionsOf(method as Method) ?? [])]), [], method)
  }
})
