/** `troupe chaos inject`, and `troupe chaos heal` for one fault. */
import { existsSync } from 'node:fs'
import { CodedError, messageOf } from '../../base/errors.js'
import { isRecord } from '../../base/records.js'
import { withValue } from '../../cluster/config/option-table.js'
import { faultCatalog, isFaultType } from '../../faults/catalog.js'
import { parseWrittenFault } from '../../faults/plan/parse-fault.js'
import { parseYamlDocuments } from '../../kubernetes/api/codec/yaml.js'
import { readTextFile } from '../../kubernetes/client/drivers/user-file.js'
import { exitCodes } from '../exit-codes.js'
import { print } from '../output.js'
import { type ControlOptions, send } from './control.js'

const invalid = (problem: string): CodedError => new CodedError('InvalidPlan', `Cannot read the fault: ${problem}`)

function parseYaml(text: string): unknown {
  try {
    const [document, ...more] = parseYamlDocuments(text, 'specification')
    if (!document || more.length > 0) throw new Error('it must be one YAML document')
    if (document.strict[0]) throw new Error(document.strict[0])
    return document.value
  } catch (error) {
    throw invalid(messageOf(error))
  }
}

/** Other text stays as typed, so that `*` and a message with a colon need no quotes. */
const isYamlValue = (text: string): boolean => /^([[{"']|(true|false|-?\d+(\.\d+)?)$)/.test(text)

function readFault(source: string, parameters: readonly string[]): unknown {
  let fault: unknown = { type: source }
  if (source.startsWith('{')) fault = parseYaml(source)
  else if (!isFaultType(source) && (existsSync(source) || /[./\\]/.test(source)))
    fault = parseYaml(readTextFile(source, { role: 'the fault' }))
  if (!isRecord(fault)) throw invalid('it must be an object with a type')
  for (const parameter of parameters) {
    const [, name, text = ''] = /^([^=]+)=(.*)$/s.exec(parameter) ?? []
    if (!name) throw invalid(`"${parameter}" must have the form NAME=VALUE`)
    fault = withValue(fault, name.split('.'), isYamlValue(text) ? parseYaml(text) : text)
  }
  return fault
}

export async function inject(options: ControlOptions, source: string, parameters: readonly string[]): Promise<number> {
  const fault = readFault(source, parameters) as Record<string, unknown>
  const { type } = parseWrittenFault(fault)
  const { lasts } = faultCatalog[type]
  const injected = await send(options, 'chaos.inject', { ...fault, countHits: true })
  print({ ...injected, active: lasts }, options.json === true, ({ id }) => id)
  if (lasts) {
    process.stderr.write(`${type} is active until it is healed\n`)
    return exitCodes.ok
  }
  process.stderr.write(injected.hits > 0 ? `${type} took effect (hits: ${injected.hits})\n` : `${type} had no effect\n`)
  return injected.hits > 0 ? exitCodes.ok : exitCodes.inconclusive
}

export async function healOne(options: ControlOptions, id: string): Promise<number> {
  const hits = await send(options, 'chaos.heal', { id })
  print({ healed: [id], hits }, options.json === true, () => `${id} healed (hits: ${hits})`)
  return exitCodes.ok
}
