/** API faults, which affect requests or a client's view of the cluster. Each is sent to every API server. */
import type { RequestSelector, ViewScope } from '../../kubernetes/apiserver/faults/protocol.js'
import {
  bothModes,
  type FaultCommand,
  type FaultKind,
  type FaultSafety,
  ofComponents,
  type Parameter,
  probabilityParameter,
  type TargetActor,
} from '../vocabulary.js'

export type { RequestSelector } from '../../kubernetes/apiserver/faults/protocol.js'

interface OnRequests {
  readonly requests: RequestSelector
  readonly probability: number
  readonly skip: number
  readonly times?: number
}

export type ApiFault = OnRequests &
  (
    | { readonly type: 'api-error'; readonly code: number; readonly message?: string; readonly retryAfterSeconds?: number }
    | { readonly type: 'api-latency'; readonly delayMs: number; readonly jitterMs: number }
    | { readonly type: 'api-response-lost' }
    | { readonly type: 'api-applied-twice'; readonly answer: 'first' | 'second' }
    | { readonly type: 'api-watch-cut'; readonly afterEvents?: number; readonly afterMs?: number }
    | { readonly type: 'api-bookmark-withheld' }
    | { readonly type: 'view-frozen'; readonly revision?: number; readonly scope: ViewScope }
    | { readonly type: 'view-lagging'; readonly lagMs: number; readonly scope: ViewScope }
    | { readonly type: 'view-hidden'; readonly events: readonly ('ADDED' | 'MODIFIED' | 'DELETED')[] }
    | { readonly type: 'view-past'; readonly revisions: number }
  )

const target = {
  requests: {
    type: 'requests',
    about: 'Request selector: actor, user, serviceAccount, userAgent, verb, resource, subresource, namespace, name',
    required: true,
  },
  probability: { ...probabilityParameter, about: 'Probability that a matching request is affected' },
  skip: { type: 'integer', about: 'Number of matching requests to let through first', default: 0, min: 0 },
  times: { type: 'integer', about: 'Maximum number of requests to affect', min: 1 },
} as const satisfies Record<string, Parameter>
const scope: Parameter = {
  type: 'choice',
  about:
    'allowed: only reads that the API permits to be stale (watches, reads with a resourceVersion); all: every read, which makes the fault unsafe',
  choices: ['allowed', 'all'],
  default: 'allowed',
}
const kind = (about: string, hit: string, parameters: FaultKind['parameters'] = {}, within: FaultSafety = 'safe'): FaultKind => ({
  ...ofComponents(within),
  layer: 'api',
  about,
  hit,
  stages: bothModes,
  within,
  lasts: true,
  parameters: { ...target, ...parameters },
})

const errorCodes = { min: 400, max: 599 }
/** A plan may have the code as text, as in '503'. */
const parseCode: NonNullable<Parameter['parse']> = (reader, name) => reader.integer(name, errorCodes, undefined, Number)

export const apiFaults: Readonly<Record<ApiFault['type'], FaultKind>> = {
  'api-error': {
    verb: 'reject the requests of',
    ...kind('Rejects requests without executing them.', 'request rejected', {
      code: { type: 'integer', about: 'HTTP status code', ...errorCodes, required: true, parse: parseCode },
      message: { type: 'text', about: 'Error message (default: the standard Kubernetes message)' },
      retryAfterSeconds: { type: 'integer', about: 'Retry-After value for 429, 503 and 504', min: 0, max: 3_600 },
    }),
  },
  'api-latency': {
    verb: 'delay the requests of',
    ...kind('Delays requests before executing them.', 'request delayed', {
      delayMs: { type: 'duration', about: 'Delay added to each request', required: true, min: 0, max: 60_000 },
      jitterMs: { type: 'duration', about: 'Maximum random extra delay', default: 0, min: 0, max: 60_000 },
    }),
  },
  'api-response-lost': {
    verb: 'lose the responses to',
    ...kind('Executes requests, then breaks the connection before the response is sent.', 'response dropped'),
  },
  'api-applied-twice': {
    verb: 'repeat the requests of',
    ...kind(
      'Executes requests twice, like a proxy that retries.',
      'request repeated',
      { answer: { type: 'choice', about: 'Which response the client receives', choices: ['first', 'second'], default: 'second' } },
      'unsafe',
    ),
  },
  'api-watch-cut': {
    verb: 'cut the watches of',
    ...kind('Breaks open watches. With afterEvents or afterMs, also breaks watches opened later.', 'watch broken', {
      afterEvents: { type: 'integer', about: 'Break each new watch after this many events', min: 1 },
      afterMs: { type: 'duration', about: 'Break each new watch after this time', min: 1 },
    }),
  },
  'api-bookmark-withheld': { verb: 'withhold bookmarks from', ...kind('Drops bookmark events from watches.', 'bookmark dropped') },
  'view-frozen': {
    verb: 'freeze the view of',
    ...kind("Freezes the client's view of the cluster at one revision.", 'stale read or held event', {
      revision: { type: 'integer', about: 'Revision to freeze at (default: the revision at injection)', min: 1 },
      scope,
    }),
  },
  'view-lagging': {
    verb: 'delay the view of',
    ...kind("Delays the client's view of the cluster.", 'stale read or delayed event', {
      lagMs: { type: 'duration', about: 'How far the view lags', required: true, min: 1, max: 600_000 },
      scope,
    }),
  },
  'view-hidden': {
    verb: 'hide events from',
    ...kind(
      'Drops events from watches.',
      'event dropped',
      {
        events: {
          type: 'choices',
          about: 'Event types to drop',
          choices: ['ADDED', 'MODIFIED', 'DELETED'],
          default: ['ADDED', 'MODIFIED', 'DELETED'],
        },
      },
      'unsafe',
    ),
  },
  'view-past': {
    verb: 'rewind the view of',
    ...kind(
      'Ends watches with 410 Gone and serves lists from an older revision.',
      'stale read or expired watch',
      { revisions: { type: 'integer', about: 'Number of revisions to go back', default: 20, min: 1 } },
      'unsafe',
    ),
  },
}

export function apiCommands({ type, ...rest }: ApiFault, id: string, actors: readonly TargetActor[]): FaultCommand[] {
  const own = type.replace(/^(api|view)-/, '')
  return actors
    .filter(({ role }) => role === 'apiserver')
    .map(({ name }) => ({ actor: name, spec: { ...rest, type: own, id, layer: 'api' } as FaultCommand['spec'] }))
}
