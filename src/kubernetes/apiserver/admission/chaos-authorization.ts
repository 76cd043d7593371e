/**
 * ChaosAuthorization checks a chaos object's targets and probes against its writer, because the chaos controller acts as an administrator.
 * It follows Chaos Mesh's pkg/webhook/validate_auth.go. It cannot be disabled, and does not depend on the controller running.
 * It also refuses mistakes in a new spec, whoever writes it.
 */

import { codeOf, messageOf } from '../../../base/errors.js'
import {
  type ChaosParser,
  managedByLabel,
  meshGroup,
  planGroup,
  type RequiredRight,
  rightsAnnotation,
  type WriterRights,
} from '../../api/chaos-rights.js'
import type { KubeObject } from '../../api/meta/object.js'
import { lastAppliedAnnotation } from '../../api/patch/last-applied.js'
import type { Attributes as Access, Authorizer } from '../authz/authorizer.js'
import { forbiddenText } from '../authz/forbidden.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import type { User } from '../pipeline/request.js'
import { requestInfo } from '../pipeline/router.js'
import { sameData } from '../resource/equal.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

type Write = Attributes & { readonly object: KubeObject }

export function chaosAuthorization(load: () => Promise<ChaosParser>, decide: Authorizer['authorize']): AdmissionPlugin {
  return {
    name: 'ChaosAuthorization',
    admit(write, context, round) {
      if (!isChaosWrite(write) || write.subresource || changesOnlyGcFields(write)) return
      const { metadata, spec } = write.object
      if (!isAdministrator(write, context)) metadata.annotations = { ...metadata.annotations, [rightsAnnotation]: rightsOf(write, context) }
      // An administrator takes an object over by changing its spec. A change in the second round is a webhook's.
      else if (write.old && round.number === 0 && !sameData(spec, write.old['spec'])) delete metadata.annotations?.[rightsAnnotation]
    },
    validate(write, context) {
      if (!isChaosWrite(write) || (!write.subresource && changesOnlyGcFields(write))) return
      const rights = rightsOf(write, context)
      const hasNewSpec = rights !== 'unchecked' && !write.subresource && !sameData(write.object['spec'], write.old?.['spec'])
      if (isAdministrator(write, context)) return hasNewSpec ? load().then((parser) => checkSpec(write, parser)) : undefined
      if (!write.subresource && write.object.metadata.annotations?.[rightsAnnotation] !== rights)
        throw forbiddenBy(write, `metadata.annotations: ${notAdministrator(write.user, `change ${rightsAnnotation}`)}`)
      if (rights === 'unchecked') return
      // The status decides whether an object runs again.
      if (write.subresource) throw forbiddenBy(write, `status: ${notAdministrator(write.user, 'write the status of a chaos object')}`)
      return load().then(async (parser) => {
        await authorize(write, parser, decide)
        if (hasNewSpec) checkSpec(write, parser)
      })
    },
  }
}

function isChaosWrite(attributes: Attributes): attributes is Write {
  const { kind, object } = attributes
  return object !== undefined && (kind.group === meshGroup || (kind.group === planGroup && kind.plural === 'chaosplans'))
}

/** Finalizers and owner references start nothing, and a deletion depends on changing them. */
function changesOnlyGcFields({ object, old }: Write): boolean {
  const guarded = ({ metadata: { labels = {}, annotations = {} }, ...content }: KubeObject) => ({ content, labels, annotations })
  return old !== undefined && sameData(guarded(object), guarded(old))
}

const isAdministrator = ({ user }: Write, context: AdmissionContext): boolean =>
  context.authorize({ user, verb: '*', group: '*', resource: '*' })

const notAdministrator = ({ name }: User, to: string): string =>
  `User ${JSON.stringify(name)} cannot ${to}: that needs a cluster administrator (every verb on every resource, at the cluster scope)`

/** Chaos Mesh itself may be installed, with its own CRDs and webhook, and with fields that Troupe cannot parse. */
function rightsOf({ kind }: Write, { lookup }: AdmissionContext): WriterRights {
  const definition = lookup.get(
    { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions' },
    '',
    `${kind.plural}.${kind.group}`,
  )
  return definition?.metadata.labels?.[managedByLabel] === 'troupe' ? 'namespaced' : 'unchecked'
}

function checkSpec(write: Write, { checkWrittenObject }: ChaosParser): void {
  try {
    checkWrittenObject(write.object)
    const applied = appliedSpecOf(write)
    if (applied) checkWrittenObject({ ...write.object, spec: applied })
  } catch (error) {
    throw codeOf(error) === 'InvalidPlan' ? forbiddenBy(write, messageOf(error)) : error
  }
}

/** The spec in the user's file, if this write is a client-side `kubectl apply`. kubectl drops fields without a value from the object. */
function appliedSpecOf({ object, old }: Write): unknown {
  const applied = object.metadata.annotations?.[lastAppliedAnnotation]
  if (applied === undefined || applied === old?.metadata.annotations?.[lastAppliedAnnotation]) return undefined
  try {
    return JSON.parse(applied).spec
  } catch {
    return undefined
  }
}

async function authorize(write: Write, { requiredRights }: ChaosParser, decide: Authorizer['authorize']): Promise<void> {
  let rights: readonly RequiredRight[]
  try {
    rights = requiredRights(write.object)
  } catch (error) {
    throw codeOf(error) === 'InvalidPlan' ? forbiddenBy(write, `spec cannot be authorized: ${messageOf(error)}`) : error
  }
  for (const right of rights) {
    const refusal = await retryWhenResolved(() => refusalOf(write.user, right, decide))
    if (refusal) throw forbiddenBy(write, `${right.field}: ${refusal}`)
  }
}

function refusalOf(user: User, right: RequiredRight, decide: Authorizer['authorize']): string | undefined {
  const check = (access: Access): string | undefined => (decide(access).allowed ? undefined : forbiddenText(access))
  if (right.type === 'administrator') return notAdministrator(user, right.to)
  if (right.type === 'get') {
    const access = plainRead(user, right.url)
    return access ? check(access) : notAdministrator(user, `probe ${JSON.stringify(right.url)}, which is not a plain read`)
  }
  const { verb, group, resource, subresource = '', namespace, name = '' } = right
  return check({ user, verb, resource: { group, version: '*', resource, subresource, namespace, name } })
}

/** Without escapes, empty segments or dot segments, so that it has only one reading. */
const plainUrl = /^((?:\/\w[\w.:-]*)+)(?:\?([^#]*))?$/
const healthPath = /^\/(healthz|livez|readyz|version)(\/|$)/
const plainParameters: readonly string[] = ['labelSelector', 'fieldSelector', 'limit']
const plainSubresources: readonly string[] = ['', 'status', 'scale', 'log']

/** Undefined for a GET that may do more than its one authorization covers, such as exec, a proxy or a test control. */
function plainRead(user: User, url: string): Access | undefined {
  const [, path, search] = plainUrl.exec(url) ?? []
  const query = new URLSearchParams(search)
  if (!path || /^\/(api|apis\/[^/]+)\/[^/]+\/(watch|proxy)(\/|$)/.test(path)) return undefined
  if ([...query].some(([key]) => !plainParameters.includes(key))) return undefined
  const { type, verb, group, version, resource, subresource, namespace, name } = requestInfo('GET', path, query)
  if (type === 'path') return healthPath.test(path) ? { user, verb, path } : undefined
  if (!plainSubresources.includes(subresource)) return undefined
  return { user, verb, resource: { group, version, resource, subresource, namespace, name } }
}
