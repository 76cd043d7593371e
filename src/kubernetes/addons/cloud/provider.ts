/** The interface between the cloud controllers and a cloud, after k8s.io/cloud-provider. Every operation is idempotent. */
import type { Service } from '../../api/types/core-v1.js'
import type { CloudInstance } from './protocol.js'

export interface CloudProvider {
  readonly instances: Instances
  readonly routes: Routes
  readonly loadBalancers: LoadBalancers
  readonly disks: Disks
}

export interface Instances {
  /** Whether a Node with this spec.providerID belongs to this cloud. */
  owns(providerID: string | undefined): boolean
  /** Undefined only if the instance certainly does not exist. */
  get(name: string): Promise<CloudInstance | undefined>
}

export interface Route {
  readonly instance: string
  readonly cidr: string
}

export interface Routes {
  list(): Promise<Route[]>
  create(route: Route): Promise<void>
  delete(route: Route): Promise<void>
}

export interface LoadBalancer {
  readonly ip: string
  /** Service port to host port, where they differ. */
  readonly hostPorts: ReadonlyMap<number, number>
}

export type Notify = (type: 'Normal' | 'Warning', reason: string, message: string) => void

/** Calls must not overlap. */
export interface LoadBalancers {
  /** Whether the addresses in the Service's status, if any, are this cloud's. */
  owns(service: Service): boolean
  /** Called for each existing Service before the first ensure(). */
  adopt(service: Service): void
  ensure(service: Service, notify: Notify): Promise<LoadBalancer>
  /** `key` is namespace/name. */
  has(key: string): boolean
  delete(key: string): Promise<void>
}

export interface Disks {
  /** The CSI driver name in StorageClasses and PersistentVolumes. */
  readonly driver: string
  create(disk: string): Promise<void>
  delete(disk: string): Promise<void>
  /** Returns the path at which the instance finds the disk. */
  attach(disk: string, instance: string): Promise<string>
  detach(disk: string, instance: string): Promise<void>
}
