/** The ways in which a generated request can be malformed. Each must be refused with its code, and change nothing. */
import type { FlawName, Verb } from './request.js'

/** A request before its body is encoded. */
export interface Draft {
  readonly method: string
  readonly path: string
  readonly query: Readonly<Record<string, string>>
  /** The media type after `application/`. */
  readonly format: string
  readonly body: object
  /** Whether the end of the body is missing. */
  readonly isCut?: boolean
}

interface Flaw {
  readonly code: number
  /** The verbs for which it is found before any other reason. */
  readonly first: readonly Verb[]
  /** The verbs for which another reason may be found first. */
  readonly late?: readonly Verb[]
  spoil(draft: Draft): Partial<Draft>
}

const withFields = (fields: object) => (draft: Draft) => ({ body: { ...draft.body, ...fields } })
const withMetadata = (fields: object) => (draft: Draft) =>
  withFields({ metadata: { ...(draft.body as { metadata?: object }).metadata, ...fields } })(draft)
const withQuery = (more: Draft['query']) => (draft: Draft) => ({ query: { ...draft.query, ...more } })
const patches: readonly Verb[] = ['merge', 'strategic', 'json', 'apply']

export const flaws: Readonly<Record<FlawName, Flaw>> = {
  'cut body': { code: 400, first: ['create', 'update', 'bind', 'evict'], late: patches, spoil: () => ({ isCut: true }) },
  'unknown format': { code: 415, first: ['create', 'update', 'merge'], spoil: () => ({ format: 'xml' }) },
  'invalid name': { code: 400, first: ['get', 'json', 'delete'], spoil: ({ path }) => ({ path: `${path}%25` }) },
  'other name': { code: 400, first: ['update', 'bind', 'evict'], late: ['merge', 'apply'], spoil: withMetadata({ name: 'other' }) },
  'no name': { code: 400, first: ['update', 'bind'], spoil: withMetadata({ name: '' }) },
  'other namespace': {
    code: 400,
    first: ['create', 'update', 'bind'],
    late: ['merge', 'apply'],
    spoil: withMetadata({ namespace: 'other' }),
  },
  'invalid version': { code: 500, first: [], late: ['update'], spoil: withMetadata({ resourceVersion: 'x' }) },
  'early version': { code: 500, first: [], late: ['create'], spoil: withMetadata({ resourceVersion: '1' }) },
  'invalid selector': { code: 400, first: ['deletecollection'], spoil: withQuery({ labelSelector: '=' }) },
  'two policies': {
    code: 422,
    first: ['delete', 'deletecollection'],
    spoil: withFields({ propagationPolicy: 'Orphan', orphanDependents: true }),
  },
  'unsafe eviction': {
    code: 422,
    first: [],
    late: ['evict'],
    spoil: withFields({ deleteOptions: { ignoreStoreReadErrorWithClusterBreakingPotential: true } }),
  },
  'no node': { code: 500, first: [], late: ['bind'], spoil: withFields({ target: { kind: 'Node' } }) },
  'other target': { code: 500, first: [], late: ['bind'], spoil: withFields({ target: { kind: 'Pod', name: 'a' } }) },
}

export const flawsOf = (verb: Verb): FlawName[] =>
  (Object.keys(flaws) as FlawName[]).filter((name) => [...flaws[name].first, ...(flaws[name].late ?? [])].includes(verb))
