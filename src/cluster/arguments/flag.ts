/**
 * What an upstream flag is here: it acts, it agrees with what is so anyway, or it has no meaning and is refused by name
 * with the reason. One table a component (kube-apiserver.ts, ...) drives the command line, the library's options, the
 * configuration file and docs/reference/flags.md.
 *
 * Read next: parse.ts (text to values), settings.ts (what the values do).
 */

/** Forms of values: a duration is Go's ('1m30s'), a list or map may come as 'a,b' or 'a=1,b=2', a file is a path. */
export interface FlagForms {
  readonly boolean: boolean
  readonly integer: number
  readonly number: number
  readonly duration: string
  readonly text: string
  readonly list: string | readonly string[]
  /** Values that may hold commas: given several times, or as a list. */
  readonly repeated: string | readonly string[]
  readonly map: string | Readonly<Record<string, string | boolean>>
  readonly file: string
}

/** The same when they have been read; durations are milliseconds. */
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

export type FlagForm = keyof FlagForms

export interface Bounds {
  readonly min?: number
  readonly max?: number
  /** The values there are; of a list, of each of its entries. */
  readonly oneOf?: readonly string[]
}

/** A flag that does what it does upstream. */
export interface ActingFlag<F extends FlagForm = FlagForm> extends Bounds {
  readonly form: F
  /** What holds without it, as shown to people. */
  readonly standard: string
  readonly means: string
}

/** A flag that may say only what is so anyway. */
export interface AgreeingFlag {
  readonly value: string
  readonly because: string
}

export interface Component<A extends Readonly<Record<string, ActingFlag>> = Readonly<Record<string, ActingFlag>>> {
  /** Upstream's name: kube-apiserver. */
  readonly name: string
  readonly acts: A
  readonly agrees: Readonly<Record<string, AgreeingFlag>>
  /** Flag to reason. */
  readonly refused: Readonly<Record<string, string>>
}

/** What a user may say of a component, by upstream's flag names without dashes. */
export type ArgumentsOf<C extends Component> = { readonly [K in keyof C['acts']]?: FlagForms[C['acts'][K]['form']] | undefined }

/** The same when it has been read. */
export type ValuesOf<C extends Component> = { readonly [K in keyof C['acts']]?: FlagValues[C['acts'][K]['form']] }

export function act<F extends FlagForm>(form: F, standard: string, means: string, bounds: Bounds = {}): ActingFlag<F> {
  return { form, standard, means, ...bounds }
}

/** `refused`: a reason and the names that it holds for, apart by spaces. */
export function component<A extends Readonly<Record<string, ActingFlag>>>(
  name: string,
  acts: A,
  agrees: Readonly<Record<string, AgreeingFlag>>,
  refused: readonly (readonly [because: string, names: string])[],
): Component<A> {
  const reasons = refused.flatMap(([because, names]) => names.split(/\s+/).map((one) => [one, because] as const))
  return { name, acts, agrees, refused: Object.fromEntries(reasons) }
}

/** Flags that every component has for its log, its metrics and its process. */
export const ofEveryProcess: readonly (readonly [string, string])[] = [
  [
    'actors share one log; read it with `troupe up --verbose` or the onLog option',
    'v vmodule log-flush-frequency logging-format log-json-info-buffer-size log-json-split-stream log-text-info-buffer-size log-text-split-stream',
  ],
  ['use `troupe --version` or `troupe --help`', 'version help'],
  ['all metrics are always exposed', 'show-hidden-metrics-for-version disabled-metrics allow-metric-labels allow-metric-labels-manifest'],
  ["there is no Go runtime to profile: use Node's --cpu-prof", 'profiling contention-profiling'],
]

/** Flags by which upstream's components reach the API. */
export const ofEveryClient: readonly (readonly [string, string])[] = [
  [
    'components reach the API server through actor messages, so there is no client connection to configure',
    'kubeconfig master kube-api-qps kube-api-burst kube-api-content-type',
  ],
]

/** Flags of the small servers that upstream's components run for health and metrics. */
export const ofEveryServer: readonly (readonly [string, string])[] = [
  [
    'only the API server listens on a port; inspect other components with `troupe ps`',
    'bind-address secure-port permit-address-sharing permit-port-sharing tls-cert-file tls-private-key-file tls-cipher-suites tls-min-version tls-sni-cert-key cert-dir http2-max-streams-per-connection client-ca-file authentication-kubeconfig authentication-skip-lookup authentication-token-webhook-cache-ttl authentication-tolerate-lookup-failure authorization-always-allow-paths authorization-kubeconfig authorization-webhook-cache-authorized-ttl authorization-webhook-cache-unauthorized-ttl requestheader-allowed-names requestheader-client-ca-file requestheader-extra-headers-prefix requestheader-group-headers requestheader-uid-headers requestheader-username-headers disable-http2-serving',
  ],
  ['all controllers share one Lease', 'leader-migration-config enable-leader-migration'],
]

export const leaderElectionFlags = (lease: string) => ({
  'leader-elect': act(
    'boolean',
    'true with an external etcd, or if a Lease name or time is set',
    'Run only while this host holds the Lease.',
  ),
  'leader-elect-lease-duration': act('duration', '15s', 'Time without a renewal after which another host takes the Lease.'),
  'leader-elect-renew-deadline': act('duration', '10s', 'Time without a renewal after which the leader stops.'),
  'leader-elect-retry-period': act('duration', '2s', 'Interval between attempts to acquire or renew the Lease.'),
  'leader-elect-resource-name': act('text', lease, 'Name of the Lease.'),
  'leader-elect-resource-namespace': act(
    'text',
    'kube-system',
    'Namespace of the Lease. The ServiceAccount kube-system/leader-election-controller needs access to Leases there.',
  ),
})

export const leaseLock = { 'leader-elect-resource-lock': { value: 'leases', because: 'as upstream, Leases are the only kind of lock' } }
