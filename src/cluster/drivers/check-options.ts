/** Checks the names and types of options, which JavaScript callers get no compiler for. Ranges are checked in options.ts. */
import { CodedError } from '../../base/errors.js'
import { nearest } from '../arguments/parse.js'
import type { ClusterOptions } from '../options.js'

interface Type {
  readonly name: string
  readonly accepts: (value: unknown) => boolean
  readonly required?: boolean
  readonly fields?: Readonly<Record<string, Type>>
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null && !Array.isArray(value)
const primitive = (name: string): Type => ({ name: `a ${name}`, accepts: (value) => typeof value === name })
const either = (a: Type, b: Type): Type => ({ name: `${a.name} or ${b.name}`, accepts: (value) => a.accepts(value) || b.accepts(value) })
const required = (type: Type): Type => ({ ...type, required: true })
/** For options that null and false turn off, as in `kubeconfig: debug && path`. */
const orOff = (type: Type): Type => ({ ...type, accepts: (value) => value === null || value === false || type.accepts(value) })

const string = primitive('string')
const number = primitive('number')
const object: Type = { name: 'an object', accepts: isObject }
const strings: Type = { name: 'an array of strings', accepts: (value) => Array.isArray(value) && value.every(string.accepts) }
const etcd: Type = { ...object, fields: { endpoints: required(strings), ca: string, certificate: string, key: string, prefix: string } }

const optionTypes: Readonly<Record<keyof ClusterOptions, Type>> = {
  name: string,
  nodes: number,
  runtime: either(string, strings),
  replicas: number,
  host: string,
  advertiseAddress: string,
  port: number,
  apiServers: number,
  etcdPort: number,
  store: orOff({ ...object, fields: { etcd: required(etcd) } }),
  federation: { ...either(primitive('boolean'), object), fields: { failureThresholdMs: number } },
  pki: string,
  takeOver: primitive('boolean'),
  tlsSans: strings,
  dataDir: string,
  kubeconfig: orOff(string),
  seed: either(string, number),
  signal: { name: 'an AbortSignal', accepts: (value) => value === null || (isObject(value) && 'throwIfAborted' in value) },
  hangMs: number,
  spares: number,
  processes: strings,
  sharedThreads: strings,
  raftProfile: string,
  chaos: orOff(primitive('boolean')),
  addons: orOff(either(string, strings)),
  addonOptions: orOff(object),
  backup: orOff({ ...object, fields: { directory: required(string), intervalMs: number, keep: number } }),
  onLog: orOff(primitive('function')),
  manifests: either(string, either(object, { name: 'an array', accepts: Array.isArray })),
  startTimeoutMs: number,
  disable: strings,
  kubeApiServer: orOff(object),
  kubeControllerManager: orOff(object),
  kubeScheduler: orOff(object),
  kubelet: orOff(object),
  kubeProxy: orOff(object),
}

/** Throws InvalidOption for a value of the wrong type, and emits a process warning for an unknown name. `only` narrows the known names. */
export function checkOptions(options: unknown, only?: readonly (keyof ClusterOptions)[]): void {
  const fields = only ? Object.fromEntries(only.map((name) => [name, optionTypes[name]])) : optionTypes
  check(options, { ...object, fields }, [])
}

function check(value: unknown, type: Type, path: readonly string[]): void {
  if (value === undefined && !type.required) return
  if (!type.accepts(value)) {
    const option = path.join('.') || 'options'
    const message = `Cannot start a cluster: ${option} is ${describe(value)}, it must be ${type.name}`
    throw new CodedError('InvalidOption', message, { details: { option } })
  }
  if (!type.fields || !isObject(value)) return
  const known = Object.keys(type.fields)
  for (const name of Object.keys(value)) if (!known.includes(name)) warnUnknown(path, name, known)
  for (const [name, field] of Object.entries(type.fields)) check(Reflect.get(value, name), field, [...path, name])
}

function describe(value: unknown): string {
  if (value === undefined) return 'missing'
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'function' || typeof value === 'bigint') return `a ${typeof value}`
  if (Array.isArray(value)) return `an array of ${[...new Set(value.map((item) => `${typeof item}s`))].join(' and ') || 'length 0'}`
  return isObject(value) ? 'an object' : String(value)
}

function warnUnknown(path: readonly string[], name: string, known: readonly string[]): void {
  const byLowerCase = new Map(known.map((one) => [one.toLowerCase(), one]))
  const near = byLowerCase.get(nearest(name.toLowerCase(), [...byLowerCase.keys()]) ?? '')
  const hint = near ? `Did you mean "${[...path, near].join('.')}"?` : `Valid options: ${known.join(', ')}.`
  process.emitWarning(`Unknown option "${[...path, name].join('.')}" is ignored. ${hint}`, 'TroupeWarning', 'TROUPE_UNKNOWN_OPTION')
}
