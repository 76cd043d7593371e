/** The objects of the controller lab, and the requests that read and change them. */
export const kinds = ['Database', 'Volume', 'Pod'] as const
export type Kind = (typeof kinds)[number]

export interface Spec {
  readonly replicas: number
  readonly version: number
}

interface Metadata {
  readonly name: string
  readonly uid: string
  readonly resourceVersion: number
}

export interface Database extends Metadata {
  readonly kind: 'Database'
  readonly spec: Spec
  readonly status: object
  readonly finalizers: readonly string[]
  readonly deleting: boolean
}

export interface Child extends Metadata {
  readonly kind: 'Volume' | 'Pod'
  /** The uid of its Database. */
  readonly owner: string
  /** Only a Pod has a version. */
  readonly version?: number
}

export type ApiObject = Database | Child

/** All objects at one revision. A write replaces only the list of its kind. */
export interface Objects {
  readonly Database: readonly Database[]
  readonly Volume: readonly Child[]
  readonly Pod: readonly Child[]
}

/** Identifies an object by kind and name. `uid` and `resourceVersion`, if given, are preconditions. */
export interface Target extends Partial<Metadata> {
  readonly kind: Kind
  readonly name: string
}

/** The finalizer of another controller. */
export const backup = 'backup'

export const find = (objects: Objects, { kind, name }: Target): ApiObject | undefined => objects[kind].find((one) => one.name === name)
