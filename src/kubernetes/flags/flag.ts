/**
 * The types of the flag tables. An upstream flag is supported, accepted with one fixed value, or rejected with a reason. Each component has
 * one table, which drives the command line, the library's options, the configuration file and docs/reference/flags.md.
 */

/**
 * The input that each type of flag accepts. A duration has Go's syntax ('1m30s'), a list or map may be 'a,b' or 'a=1,b=2', and a file is a
 * path.
 */
interface FlagInputs {
  readonly boolean: boolean
  readonly integer: number
  readonly number: number
  readonly duration: string
  readonly text: string
  readonly list: string | readonly string[]
  /** A list whose items may contain commas. The flag is given once per item, or as an array. */
  readonly repeated: string | readonly string[]
  readonly map: string | Readonly<Record<string, string | boolean>>
  readonly file: string
}

/** The parsed value of each type of flag. Durations are in milliseconds. */
export interface FlagValues {
  readonly boolean: boolean
  readonly integer: number
  readonly number: number
  readonly duration: number
  readonly text: string
  readonly list: readonly string[]
  readonly repeated: readonly string[]
  readonly map: Readonly<Record<string, string>>
  readonly file: string
}

export type FlagType = keyof FlagInputs

export interface FlagDetails {
  /** What the flag means in Troupe, where upstream's documentation does not say it. */
  readonly means?: string
  readonly min?: number
  readonly max?: number
  /** The allowed values. For a list, they apply to each item. */
  readonly oneOf?: readonly string[]
}

/** A flag that has the same effect as upstream. */
export interface SupportedFlag<F extends FlagType = FlagType> extends FlagDetails {
  readonly form: F
  /** The default as shown to users: a value, or a description of it. */
  readonly standard: string
}

/** A flag that is accepted only with the value that matches Troupe's fixed behaviour. */
export interface FixedFlag {
  readonly value: string
  readonly because: string
}

export interface Component<A extends Readonly<Record<string, SupportedFlag>> = Readonly<Record<string, SupportedFlag>>> {
  /** Upstream's name, such as kube-apiserver. */
  readonly name: string
  readonly acts: A
  readonly agrees: Readonly<Record<string, FixedFlag>>
  /** The reason for rejecting each unsupported flag. */
  readonly refused: Readonly<Record<string, string>>
}

/** The flags that a user may set for a component, by upstream's names without the leading dashes. */
export type ArgumentsOf<C extends Component> = { readonly [K in keyof C['acts']]?: FlagInputs[C['acts'][K]['form']] | undefined }

/** The parsed flags of a component. */
export type ValuesOf<C extends Component> = { readonly [K in keyof C['acts']]?: FlagValues[C['acts'][K]['form']] }

export function flag<F extends FlagType>(form: F, standard: string, details: FlagDetails = {}): SupportedFlag<F> {
  return { form, standard, ...details }
}

/** Each item of the last argument is a reason and the flags that it applies to, separated by spaces. */
export function component<A extends Readonly<Record<string, SupportedFlag>>>(
  name: string,
  acts: A,
  agrees: Readonly<Record<string, FixedFlag>>,
  refused: readonly (readonly [because: string, names: string])[],
): Component<A> {
  const reasons = refused.flatMap(([because, names]) => names.split(/\s+/).map((one) => [one, because] as const))
  return { name, acts, agrees, refused: Object.fromEntries(reasons) }
}

/** Unsupported logging, metrics and process flags that all upstream components have. */
export const processFlags: readonly (readonly [string, string])[] = [
  [
    'actors share one log; read it with `troupe up --verbose` or the onLog option',
    'v vmodule log-flush-frequency logging-format log-json-info-buffer-size log-json-split-stream log-text-info-buffer-size log-text-split-stream',
  ],
  ['use `troupe --version` or `troupe --help`', 'version help'],
  ['all metrics are always exposed', 'show-hidden-metrics-for-version disabled-metrics allow-metric-labels allow-metric-labels-manifest'],
  ["there is no Go runtime to profile: use Node's --cpu-prof", 'profiling contention-profiling'],
]

/** Unsupported flags for a component's connection to the API server. */
export const clientFlags: readonly (readonly [string, string])[] = [
  [
    'components reach the API server through actor messages, so there is no client connection to configure',
    'kubeconfig master kube-api-qps kube-api-burst kube-api-content-type',
  ],
]

/** Unsupported flags for the health and metrics servers of upstream's components. */
export const serverFlags: readonly (readonly [string, string])[] = [
  [
    'only the API server listens on a port; inspect other components with `troupe ps`',
    'bind-address secure-port permit-address-sharing permit-port-sharing tls-cert-file tls-private-key-file tls-cipher-suites tls-min-version tls-sni-cert-key cert-dir http2-max-streams-per-connection client-ca-file authentication-kubeconfig authentication-skip-lookup authentication-token-webhook-cache-ttl authentication-tolerate-lookup-failure authorization-always-allow-paths authorization-kubeconfig authorization-webhook-cache-authorized-ttl authorization-webhook-cache-unauthorized-ttl requestheader-allowed-names requestheader-client-ca-file requestheader-extra-headers-prefix requestheader-group-headers requestheader-uid-headers requestheader-username-headers disable-http2-serving',
  ],
  ['all controllers share one Lease', 'leader-migration-config enable-leader-migration'],
]

export const leaderElectionFlags = (lease: string) => ({
  'leader-elect': flag('boolean', 'true with an external etcd, or if a Lease name or time is set'),
  'leader-elect-lease-duration': flag('duration', '15s'),
  'leader-elect-renew-deadline': flag('duration', '10s'),
  'leader-elect-retry-period': flag('duration', '2s'),
  'leader-elect-resource-name': flag('text', lease),
  'leader-elect-resource-namespace': flag('text', 'kube-system', {
    means: 'The ServiceAccount kube-system/leader-election-controller needs access to Leases there.',
  }),
})

export const emulatedVersion = flag('text', '1.36', { means: 'Alias of `--kubernetes-version`, for the whole cluster.' })

export const leaseLock = { 'leader-elect-resource-lock': { value: 'leases', because: 'as upstream, Leases are the only kind of lock' } }
