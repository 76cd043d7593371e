/** kind's configuration format (pkg/apis/config/v1alpha4). Scalars arrive as text, because kind reads each by its field's type. */
import { isIP } from 'node:net'
import { isRecord } from '../../../base/records.js'
import {
  anyObject,
  anything,
  convert,
  custom,
  type FieldSchemas,
  integer,
  list,
  type ObjectOf,
  type Output,
  object,
  oneOf,
  pipe,
  required,
  type Schema,
  select,
  string,
  trueOrFalse,
  where,
} from '../../../base/schema.js'
import { resolvePlain } from '../../../kubernetes/api/codec/yaml-plain.js'
import { struct as goStruct } from '../../../kubernetes/flags/document.js'

/** Also takes the numbers and booleans of a JSON file. */
export const text: Schema<string> = convert(
  custom('a string', (value) => value === null || ['string', 'number', 'boolean'].includes(typeof value)),
  (value) => String(value ?? ''),
)

export const mapOf = <T>(value: Schema<T>): Schema<Record<string, T>> =>
  select('an object', (given) => {
    const schema = isRecord(given) ? object(Object.fromEntries(Object.keys(given).map((key) => [key, value]))) : anyObject
    return schema as Schema<Record<string, T>>
  })

const resolved = convert(anything, (given) => {
  const value = typeof given === 'string' ? resolvePlain(given) : given
  return typeof value === 'bigint' ? Number(value) : value
})
const boolean = pipe(resolved, trueOrFalse)
const portFrom = (min: number): Schema<number> => ({ ...pipe(resolved, integer(min, 65_535)), expected: 'a port number' })
const address = where(string, 'an IP address', (given) => isIP(given) !== 0)
const path = required(where(string, 'a path', Boolean))

/** As in Go, an optional field that is empty is not set. */
const struct = <F extends FieldSchemas>(fields: F): Schema<ObjectOf<F>> => goStruct(fields, [null, ''])

const patches = {
  kubeadmConfigPatches: list(string),
  kubeadmConfigPatchesJSON6902: list(struct({ group: string, version: string, kind: required(string), patch: required(string) })),
}

const mount = struct({
  containerPath: path,
  hostPath: path,
  readOnly: boolean,
  selinuxRelabel: boolean,
  propagation: oneOf('None', 'HostToContainer', 'Bidirectional'),
})

const portMapping = struct({
  containerPort: required(portFrom(1)),
  hostPort: portFrom(-1),
  listenAddress: address,
  protocol: pipe(
    convert(string, (name) => name.toUpperCase()),
    oneOf('TCP', 'UDP', 'SCTP'),
  ),
})

const node = struct({
  role: oneOf('control-plane', 'worker'),
  image: string,
  labels: mapOf(text),
  extraMounts: list(mount),
  extraPortMappings: list(portMapping),
  ...patches,
})

export const kindCluster = struct({
  kind: required(oneOf('Cluster')),
  apiVersion: required(oneOf('kind.x-k8s.io/v1alpha4')),
  name: text,
  nodes: list(node),
  networking: struct({
    ipFamily: oneOf('ipv4', 'ipv6', 'dual'),
    apiServerPort: portFrom(-1),
    apiServerAddress: address,
    podSubnet: string,
    serviceSubnet: string,
    disableDefaultCNI: boolean,
    kubeProxyMode: oneOf('iptables', 'ipvs', 'nftables', 'none'),
    dnsSearch: list(string),
  }),
  // Drop the gate KubeletInUserNamespace. It only lets kind's kubelet run without root, which Troupe's kubelet can always do.
  featureGates: convert(mapOf(boolean), ({ KubeletInUserNamespace: _, ...gates }) => gates),
  runtimeConfig: mapOf(text),
  ...patches,
  containerdConfigPatches: list(string),
  containerdConfigPatchesJSON6902: list(string),
})

export type KindCluster = Output<typeof kindCluster>
export type Patches = ObjectOf<typeof patches>
export type Mount = Output<typeof mount>
export type PortMapping = Output<typeof portMapping>

export interface KindNode extends Output<typeof node> {
  readonly name: string
  /** Its place in the file, such as `nodes[1]`. */
  readonly field: string
  readonly isControlPlane: boolean
  /** The first control-plane node runs `kubeadm init`, and the others join it. */
  readonly isFirst: boolean
}
