/**
 * Allocates the cluster IPs and node ports of Services. An address is recorded as an IPAddress object, and a node port as a key under
 * /registry/ranges/servicenodeports/. Both are created in the Service's transaction, on condition that they do not exist, and are deleted
 * with the Service. The store thus enforces uniqueness, and no repair loop is needed after a crash.
 */

import { assert } from '../../../base/assert.js'
import { grouped } from '../../../base/lists.js'
import { cloneJson } from '../../../base/records.js'
import type { Context } from '../../../kernel/context.js'
import type { Compare, Operation } from '../../../store/protocol.js'
import type { Gates } from '../../api/gates/history.js'
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { needsNodePorts } from '../../api/meta/service-ports.js'
import { ApiError, internalError } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import type { ServicePort, ServiceSpec } from '../../api/types/core-v1.js'
import type { IPAddressSpec, ParentReference } from '../../api/types/networking-v1.js'
import { type FieldPath, field, invalid, invalidObject } from '../../api/validation/field-path.js'
import { withNamedStringEscaped } from '../../api/validation/named-strings.js'
import { keyOf, type StorageOf } from '../resource/keys.js'
import { storedText } from '../resource/wire-form.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import { type AddressRange, addressAt, addressRange, isAllocatable, pickOffset } from './addresses.js'
import type { Allocation, Claim } from './allocation.js'
import { chooseFamilies, type Family, keepsFamilies } from './service-families.js'
import {
  alignAddresses,
  carryOver,
  holdingsOf,
  isExternalName,
  isHeadless,
  mayHaveNodePorts,
  needsClusterIp,
  needsHealthCheckPort,
  specOf,
} from './service-fields.js'

/** The storage prefix of node port allocations. */
const nodePortStorage: StorageOf = { storage: 'ranges/servicenodeports', namespaced: false }

export interface ServiceAllocationOptions {
  readonly context: Pick<Context, 'random' | 'ids' | 'clock'>
  readonly watchCache: WatchCache
  readonly gates: Gates
  /** The IPAddress kind. */
  readonly addresses: Kind
  /** The ServiceCIDR kind, whose objects add to the configured ranges. */
  readonly ranges: Kind
  readonly serviceCidrs: readonly string[]
  readonly nodePorts: { readonly first: number; readonly last: number }
}

const spec = field('spec')
const encoder = new TextEncoder()

export function createServiceAllocation(options: ServiceAllocationOptions): Allocation {
  const pending = { addresses: new Set<string>(), ports: new Set<number>() }
  return {
    claim(kind, object, old, dryRun = false) {
      if (!isService(kind)) return undefined
      return new ServiceClaim(options, dryRun ? undefined : pending, kind, object, old && specOf(cloneJson(old))).made()
    },
    releaseByName(kind, namespace, name) {
      if (!isService(kind)) return undefined
      const held = [options.addresses, nodePortStorage]
        .flatMap((storage) => options.watchCache.resource(storage).range('', '\uffff'))
        .filter(({ object }) => {
          const holder = holderOf(object)
          return holder?.namespace === namespace && holder.name === name
        })
      return {
        compare: held.map(({ key, revision }) => ({ key, target: 'modRevision', is: '=', value: revision })),
        operations: held.map(({ key }) => ({ type: 'delete', key })),
      }
    },
  }
}

const isService = ({ group, plural }: Kind): boolean => group === '' && plural === 'services'

/** The Service of an IPAddress or of a node port allocation. */
function holderOf(allocation: KubeObject): Partial<ParentReference> | undefined {
  const { spec, service } = allocation as { spec?: IPAddressSpec; service?: Partial<ParentReference> }
  return spec?.parentRef?.resource === 'services' && !spec.parentRef.group ? spec.parentRef : service
}

/** Addresses and ports reserved by requests in flight. */
interface Pending {
  readonly addresses: Set<string>
  readonly ports: Set<number>
}

class ServiceClaim {
  readonly #options: ServiceAllocationOptions
  /** Undefined in a dry run, which neither sees nor makes reservations. */
  readonly #pending: Pending | undefined
  readonly #kind: Kind
  readonly #object: KubeObject | undefined
  readonly #old: ServiceSpec | undefined
  readonly #compare: Compare[] = []
  readonly #operations: Operation[] = []
  readonly #picked: { addresses: string[]; ports: number[] } = { addresses: [], ports: [] }

  constructor(
    options: ServiceAllocationOptions,
    pending: Pending | undefined,
    kind: Kind,
    object: KubeObject | undefined,
    old: ServiceSpec | undefined,
  ) {
    this.#options = options
    this.#pending = pending
    this.#kind = kind
    this.#object = object
    this.#old = old
  }

  made(): Claim {
    const release = (): void => {
      const pending = this.#pending
      if (!pending) return
      for (const address of this.#picked.addresses) assert(pending.addresses.delete(address), 'an address stays reserved for its claim')
      for (const port of this.#picked.ports) assert(pending.ports.delete(port), 'a node port stays reserved for its claim')
    }
    try {
      this.#work()
    } catch (error) {
      release()
      throw error
    }
    return { compare: this.#compare, operations: this.#operations, release }
  }

  #work(): void {
    const held = this.#old ? holdingsOf(this.#old) : { addresses: [], ports: [] }
    const wanted = this.#object ? this.#fill(this.#object, held) : { addresses: [], ports: [] }
    for (const address of wanted.addresses.filter((one) => !held.addresses.includes(one))) this.#takeAddress(address)
    for (const port of wanted.ports.filter((one) => !held.ports.includes(one))) this.#takePort(port)
    for (const address of held.addresses.filter((one) => !wanted.addresses.includes(one)))
      this.#operations.push({ type: 'delete', key: this.#addressKey(address) })
    for (const port of held.ports.filter((one) => !wanted.ports.includes(one)))
      this.#operations.push({ type: 'delete', key: portKey(port) })
  }

  /** Completes the spec and returns the addresses and ports that it then uses. */
  #fill(object: KubeObject, held: { addresses: readonly string[]; ports: readonly number[] }): { addresses: string[]; ports: number[] } {
    const service = specOf(object)
    const old = this.#old
    if (old) carryOver(service, old)
    alignAddresses(service, old)
    const errors = chooseFamilies(service, old, this.#familiesOfCluster(), this.#options.gates)
    if (errors.length > 0)
      throw invalidObject(
        this.#kind,
        object.metadata.name ?? '',
        errors.map((error) => withNamedStringEscaped(error, this.#kind.schema)),
      )
    if (this.#needsAddresses(service)) this.#addresses(service, held.addresses)
    if (mayHaveNodePorts(service)) this.#nodePorts(service, held.ports)
    if (needsHealthCheckPort(service) && !(old && needsHealthCheckPort(old))) this.#healthPort(service)
    checkFilled(service, old)
    return holdingsOf(service)
  }

  /** An existing address is kept, and validation rejects any change to it. A dual-stack upgrade may add a second one. */
  #needsAddresses(service: ServiceSpec): boolean {
    const old = this.#old
    if (!needsClusterIp(service)) return false
    if (!old || isExternalName(old)) return true
    return !keepsFamilies(service, old) && !isHeadless(old) && old.ipFamilies?.length === 1 && service.ipFamilies?.length === 2
  }

  #familiesOfCluster(): Family[] {
    return [...new Set(this.#options.serviceCidrs.flatMap((text) => addressRange(text)?.family ?? []))]
  }

  #ranges(): AddressRange[] {
    const { watchCache, ranges, serviceCidrs } = this.#options
    const more = watchCache
      .resource(ranges)
      .range('', '\uffff')
      .flatMap(({ object }) => {
        const cidrs = (object.spec as { cidrs?: readonly string[] } | undefined)?.cidrs ?? []
        return object.metadata.deletionTimestamp ? [] : cidrs
      })
    return [...new Set([...serviceCidrs, ...more])].flatMap((text) => addressRange(text) ?? [])
  }

  #addresses(service: ServiceSpec, held: readonly string[]): void {
    const addresses = [...(service.clusterIPs ?? [])]
    for (const [i, family] of (service.ipFamilies ?? []).entries()) {
      const given = addresses[i]
      if (given && held.includes(given)) continue
      if (given) this.#checkAddress(given, service.clusterIPs ?? [])
      else addresses[i] = this.#pickAddress(family)
    }
    service.clusterIPs = addresses
    if (!service.clusterIP && addresses[0]) service.clusterIP = addresses[0]
  }

  #checkAddress(address: string, all: readonly string[]): void {
    const ranges = this.#ranges()
    const at = spec.child('clusterIPs')
    if (!/^[0-9a-fA-F.:]+$/.test(address)) return
    if (!ranges.some((range) => isAllocatable(range, address))) {
      // Upstream names the valid range only in a dry run.
      if (this.#pending) this.#refuse(at, all, `failed to allocate IP ${address}: the provided network does not match the current range`)
      const valid = ranges.map(({ text }) => text).join(',')
      this.#refuse(
        at,
        all,
        `failed to allocate IP ${address}: the provided IP (${address.replace(/\b0+(?=\w)/g, '')}) is not in the valid range. The range of valid IPs is ${valid}`,
      )
    }
    if (this.#isTaken(address)) this.#refuse(at, all, `failed to allocate IP ${address}: provided IP is already allocated`)
    this.#hold(address)
  }

  #pickAddress(family: string): string {
    for (const range of this.#ranges().filter((one) => one.family === family)) {
      // The first address of a configured range is kept for the `kubernetes` Service.
      const first = this.#options.serviceCidrs.includes(range.text) ? 2 : 1
      const offset = pickOffset(first, range.last, range.dynamicFrom, this.#options.context.random, (at) =>
        this.#isTaken(addressAt(range, at)),
      )
      if (offset === undefined) continue
      assert(offset >= first && offset <= range.last, 'a picked address is in its range')
      return this.#hold(addressAt(range, offset))
    }
    throw internalError('failed to allocate a serviceIP: range is full')
  }

  #isTaken(address: string): boolean {
    return (
      this.#pending?.addresses.has(address) ||
      this.#picked.addresses.includes(address) ||
      this.#options.watchCache.resource(this.#options.addresses).get(this.#addressKey(address)) !== undefined
    )
  }
  #hold(address: string): string {
    assert(!this.#isTaken(address), 'only a free address is reserved')
    this.#pending?.addresses.add(address)
    this.#picked.addresses.push(address)
    return address
  }

  #nodePorts(service: ServiceSpec, held: readonly number[]): void {
    const ports = service.ports ?? []
    const portsByNumber = grouped(ports, ({ port }) => port)
    const seen = new Set<string>()
    for (const [i, port] of ports.entries()) {
      if (!port.nodePort && !needsNodePorts(service)) continue
      if (port.nodePort) {
        if (!held.includes(port.nodePort)) this.#checkPort(port.nodePort, spec.child('ports').index(i).child('nodePort'))
      } else port.nodePort = this.#twinOf(portsByNumber.get(port.port) ?? []) ?? this.#pickPort('failed to allocate a nodePort')
      const taken = `{${port.protocol} ${port.nodePort}}`
      if (this.#old && seen.has(taken)) throw new ApiError(500, '', `duplicate nodePort: ${taken}`)
      seen.add(taken)
    }
  }

  /** In a new Service, ports with the same number and different protocols share a node port. */
  #twinOf(twins: readonly ServicePort[]): number | undefined {
    if (this.#old) return undefined
    return twins.find(({ nodePort }) => nodePort)?.nodePort
  }

  #healthPort(service: ServiceSpec): void {
    const wanted = service.healthCheckNodePort
    if (!wanted) service.healthCheckNodePort = this.#pickPort('failed to allocate a HealthCheck NodePort 0')
    else {
      const why = this.#refusalOf(wanted)
      if (why) throw internalError(`failed to allocate requested HealthCheck NodePort ${wanted}: ${why}`)
      this.#holdPort(wanted)
    }
  }

  #checkPort(port: number, at: FieldPath): void {
    if (this.#picked.ports.includes(port)) return
    const why = this.#refusalOf(port)
    if (why) this.#refuse(at, port, why)
    this.#holdPort(port)
  }

  /** Returns why a requested node port is unavailable. A dry run skips the range check. */
  #refusalOf(port: number): string | undefined {
    const { first, last } = this.#options.nodePorts
    if (this.#pending && (port < first || port > last))
      return `provided port is not in the valid range. The range of valid ports is ${first}-${last}`
    return this.#isPortTaken(port) ? 'provided port is already allocated' : undefined
  }

  #pickPort(failure: string): number {
    const { first, last } = this.#options.nodePorts
    const size = last - first + 1
    const dynamicFrom = first + Math.min(Math.max(16, Math.floor(size / 32)), 128)
    const port = pickOffset(first, last, dynamicFrom, this.#options.context.random, (one) => this.#isPortTaken(one))
    if (port === undefined) throw internalError(`${failure}: range is full`)
    assert(port >= first && port <= last, 'a picked node port is in its range')
    return this.#holdPort(port)
  }

  #isPortTaken(port: number): boolean {
    return (
      this.#pending?.ports.has(port) ||
      this.#picked.ports.includes(port) ||
      this.#options.watchCache.resource(nodePortStorage).get(portKey(port)) !== undefined
    )
  }
  #holdPort(port: number): number {
    assert(!this.#isPortTaken(port), 'only a free node port is reserved')
    this.#pending?.ports.add(port)
    this.#picked.ports.push(port)
    return port
  }

  #takeAddress(address: string): void {
    const { addresses, context } = this.#options
    const { namespace = '', name } = this.#object?.metadata ?? { name: '' }
    const object = addressObject(addresses, { address, namespace, name, uid: context.ids.uid(), now: context.clock.now() })
    this.#take(this.#addressKey(address), storedText(object, addresses.schema))
  }

  #takePort(port: number): void {
    const { namespace = '', name, uid = '' } = this.#object?.metadata ?? { name: '' }
    this.#take(
      portKey(port),
      JSON.stringify({ kind: 'NodePortAllocation', apiVersion: 'v1', metadata: { name: String(port) }, service: { namespace, name, uid } }),
    )
  }

  #take(key: string, value: string): void {
    this.#compare.push({ key, target: 'modRevision', is: '=', value: 0 })
    this.#operations.push({ type: 'put', key, value: encoder.encode(value) })
  }

  #addressKey(address: string): string {
    return keyOf(this.#options.addresses, '', address)
  }

  #refuse(at: FieldPath, value: unknown, why: string): never {
    throw invalidObject(this.#kind, this.#object?.metadata.name ?? '', [invalid(at, value, why)])
  }
}

/** Asserts what allocation promises. A stored Service may lack values that an update does not add. */
function checkFilled(service: ServiceSpec, old: ServiceSpec | undefined): void {
  const lackedHealthPort = old !== undefined && needsHealthCheckPort(old) && !old.healthCheckNodePort
  const hasNodePorts = (service.ports ?? []).every(({ nodePort }) => nodePort)
  assert(hasNodePorts || !needsNodePorts(service), 'every port that needs a node port has one')
  assert(service.healthCheckNodePort || !needsHealthCheckPort(service) || lackedHealthPort, 'a health check has a node port')
}

function portKey(port: number): string {
  return keyOf(nodePortStorage, '', String(port))
}

/** Builds the IPAddress object for a Service's address. `now` is in milliseconds since the epoch. */
export function addressObject(
  { group, version, kind }: Kind,
  {
    address,
    namespace,
    name,
    uid,
    now,
  }: { readonly address: string; readonly namespace: string; readonly name: string; readonly uid: string; readonly now: number },
): KubeObject {
  return {
    kind,
    apiVersion: `${group}/${version}`,
    metadata: {
      name: address,
      uid,
      creationTimestamp: formatTime(now),
      labels: {
        'ipaddress.kubernetes.io/ip-family': address.includes(':') ? 'IPv6' : 'IPv4',
        'ipaddress.kubernetes.io/managed-by': 'ipallocator.k8s.io',
      },
    },
    spec: { parentRef: { group: '', resource: 'services', namespace, name } },
  }
}
