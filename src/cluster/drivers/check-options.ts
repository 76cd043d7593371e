/** The names and types of createCluster()'s options. Ranges are checked in options.ts. */
import {
  array,
  boolean,
  callback,
  checkType,
  either,
  type Fields,
  number,
  object,
  orOff,
  required,
  signal,
  string,
  strings,
  type Type,
} from '../../kernel/thread/option-types.js'
import type { ClusterOptions } from '../options.js'

const etcd: Type = { ...object, fields: { endpoints: required(strings), ca: string, certificate: string, key: string, prefix: string } }

const optionTypes: Fields<ClusterOptions> = {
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
  federation: { ...either(boolean, object), fields: { failureThresholdMs: number } },
  pki: string,
  takeOver: boolean,
  tlsSans: strings,
  dataDir: string,
  kubeconfig: orOff(string),
  seed: either(string, number),
  signal,
  hangMs: number,
  spares: number,
  processes: strings,
  sharedThreads: strings,
  raftProfile: string,
  chaos: orOff(boolean),
  addons: orOff(either(string, strings)),
  addonOptions: orOff(object),
  backup: orOff({ ...object, fields: { directory: required(string), intervalMs: number, keep: number } }),
  onLog: orOff(callback),
  manifests: either(string, either(object, array)),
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
  checkType(options, { ...object, fields }, { action: 'start a cluster' })
}
