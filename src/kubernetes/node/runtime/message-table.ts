/** Protobuf messages and gRPC methods as tables, and the TypeScript types that follow from them. Enums are 'int32'. */

interface Scalars {
  string: string
  bytes: Uint8Array
  bool: boolean
  int32: number
  /** Values beyond 2^53, such as times in nanoseconds, are rounded. */
  int64: number
  /** map<string, string> */
  map: Readonly<Record<string, string>>
}

export interface MessageTable {
  readonly [field: string]: readonly [id: number, type: keyof Scalars | MessageTable, rule?: 'repeated']
}

export interface ServiceTable {
  readonly name: string
  readonly methods: Readonly<Record<string, readonly [request: MessageTable, response: MessageTable]>>
}

/** A decoded value. Absent fields have their defaults, and an absent message is null. */
export type Received<T> = T extends keyof Scalars
  ? Scalars[T]
  : T extends MessageTable
    ? {
        readonly [K in keyof T]: T[K] extends readonly [number, unknown, 'repeated']
          ? Received<T[K][1]>[]
          : Received<T[K][1]> | (T[K][1] extends string ? never : null)
      }
    : never

/** A value to encode. Every field is optional. */
export type Sent<T> = T extends keyof Scalars
  ? Scalars[T]
  : T extends MessageTable
    ? {
        readonly [K in keyof T]?:
          | (T[K] extends readonly [number, unknown, 'repeated'] ? readonly Sent<T[K][1]>[] : Sent<T[K][1]>)
          | undefined
      }
    : never

/** Rejects with a CodedError whose code is the gRPC status name, such as 'NotFound'. A timeout of Infinity sets no deadline. */
export type Call<S extends ServiceTable> = <M extends keyof S['methods'] & string>(
  method: M,
  request: Sent<S['methods'][M][0]>,
  timeoutMs?: number,
) => Promise<Received<S['methods'][M][1]>>

type Handlers<S extends ServiceTable> = {
  readonly [M in keyof S['methods']]: (request: Received<S['methods'][M][0]>) => Promise<Sent<S['methods'][M][1]>>
}

/** A service with a handler for each method. */
export interface ServedService extends ServiceTable {
  readonly handlers: Readonly<Record<string, (request: never) => Promise<unknown>>>
}

export const implement = <S extends ServiceTable>(service: S, handlers: Handlers<S>): ServedService => ({ ...service, handlers })
