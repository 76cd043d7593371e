/** docs/reference/faults.md is generated from the fault catalog. UPDATE=1 rewrites it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { faultCatalog, faultTypes } from '../../src/faults/catalog.js'
import type { Parameter } from '../../src/faults/vocabulary.js'

const introduction = `# Faults

A fault in a [plan](chaos-plans.md) has a \`type\` and parameters. A step needs at least one hit to pass. Unless marked otherwise, a fault
lasts until it is healed, even if its actor restarts, also works in the simulator, and must not make the cluster lose an acknowledged write.
A duration is a string with a unit, such as 1.5s. It can also be a number of milliseconds if its name ends in \`Ms\`. Ranges and defaults are
in milliseconds.

- *unsafe*: the cluster is not designed to survive it, so a failure does not indicate a bug.
- *minority*: unsafe unless it affects fewer than half of the store replicas.
- *experimental*: it has [more limits](pod-faults.md#io-and-clock-faults), and may change in a later release.`

const faults = faultTypes.map((type) => ({ type, ...faultCatalog[type] }))
type Entry = (typeof faults)[number]

const code = (text: unknown): string => `\`${text}\``

function describeParameter(name: string, { type, about, required, default: value, min, max, choices }: Parameter): string {
  const range = min !== undefined && (max === undefined ? `≥${min}` : min < 0 ? `${min} to ${max}` : `${min}–${max}`)
  const facts = [
    required && 'required',
    choices ? `${type === 'choices' ? 'any of ' : ''}${choices.join(', ')}` : [type !== name && type, range].filter(Boolean).join(' '),
    value !== undefined && `default ${isDeepStrictEqual(value, choices) ? 'all' : code(value)}`,
  ]
  return `- ${code(name)} (${facts.filter(Boolean).join('; ')}): ${about}`
}

const parametersOf = ({ parameters }: Entry): { name: string; line: string }[] =>
  Object.entries(parameters).map(([name, parameter]) => ({ name, line: describeParameter(name, parameter) }))
const takes = (fault: Entry, line: string): boolean => parametersOf(fault).some((parameter) => parameter.line === line)

/** A parameter that an earlier fault of the layer has described is only named. */
function describeFault(fault: Entry, layer: Entry[], common: string[]): string {
  const marks = [
    fault.experimental && 'experimental',
    fault.within !== 'safe' && fault.within,
    !fault.lasts && 'one-time',
    !fault.stages.includes('sim') && 'live only',
  ].filter(Boolean)
  const own = parametersOf(fault).filter(({ line }) => !common.includes(line))
  const lines = layer.flatMap((first) => {
    const shared = own.filter(({ line }) => layer.find((other) => takes(other, line)) === first)
    if (first === fault || shared.length === 0) return shared.map(({ line }) => line)
    return `- ${shared.map(({ name }) => code(name)).join(', ')}: as for ${code(first.type)}`
  })
  const title = `**${code(fault.type)}**${marks.length > 0 ? ` (*${marks.join(', ')}*)` : ''}`
  return `${title}: ${fault.about} Hit: ${fault.hit}.\n\n${lines.join('\n')}`.trim()
}

function describeLayer(name: string): string[] {
  const layer = faults.filter((fault) => fault.layer === name)
  const common = parametersOf(layer[0]).flatMap(({ line }) => (layer.every((fault) => takes(fault, line)) ? [line] : []))
  return [
    `## Layer: ${name}`,
    ...(common.length > 0 ? ['All take:', common.join('\n')] : []),
    ...layer.map((fault) => describeFault(fault, layer, common)),
  ]
}

t.test('the fault reference matches the catalog', async (t) => {
  const page = new URL('../../../docs/reference/faults.md', import.meta.url)
  const layers = [...new Set(faults.map(({ layer }) => layer))]
  const text = `${[introduction, ...layers.flatMap(describeLayer)].join('\n\n')}\n`
  if (process.env['UPDATE']) writeFileSync(page, text)
  t.equal(readFileSync(page, 'utf8'), text, 'rewrite it with UPDATE=1')
})
