/** Compiles Ingresses into routes and certificates by host, and collects the problems of each Ingress. Pure. */

import { messageOf } from '../../../base/errors.js'
import { type Regex, regexOf } from '../../api/regex.js'
import type { HTTPIngressPath, Ingress, IngressBackend } from '../../api/types/networking-v1.js'
import { keyOf } from '../../client/resources.js'
import { type Annotations, accessControlOf, closedAnnotations, parseAnnotations } from './annotations.js'
import type { KeyPair } from './server.js'

export interface Backend {
  readonly namespace: string
  readonly service: string
  readonly port: string | number
}

export interface Route {
  /** namespace/name. */
  readonly ingress: string
  readonly type: 'exact' | 'prefix' | 'regex' | 'default'
  /** A prefix has no trailing slash. */
  readonly path: string
  readonly regex?: Regex
  readonly backend: Backend
  readonly annotations: Annotations
}

export interface Notice {
  readonly type: 'Normal' | 'Warning'
  readonly reason: string
  readonly message: string
}

/** Both throw an error that is meant for the user. */
export interface References {
  keyPair(namespace: string, secret: string): KeyPair
  checkBackend(backend: Backend): void
}

const regexLengthMax = 1_024

/** The host itself, the wildcard for its first label, and rules without a host. */
const patternsOf = (host: string): string[] => (host.indexOf('.') > 0 ? [host, `*${host.slice(host.indexOf('.'))}`, ''] : [host, ''])

const rank = ({ type, path }: Route): number => (type === 'exact' ? Number.MAX_SAFE_INTEGER : type === 'default' ? -1 : path.length)

function matches({ type, path, regex }: Route, requested: string): boolean {
  if (regex) return regex.matcher(requested).lookingAt()
  return requested === path || (type !== 'exact' && requested.startsWith(path) && requested[path.length] === '/')
}

export class RoutingTable {
  /** By namespace/name of the Ingress. */
  readonly problems = new Map<string, Notice[]>()
  /** Ingresses that reach no backend, and so get no address. */
  readonly rejected = new Set<string>()
  readonly #routes = new Map<string, Route[]>()
  /** A host without a usable Secret has an entry without a value. */
  readonly #certificates = new Map<string, KeyPair | undefined>()
  /** The same routes by host, type and path. */
  readonly #served = new Map<string, Route>()
  readonly #references: References

  /** In a conflict, the older Ingress wins. */
  constructor(ingresses: readonly Ingress[], references: References) {
    this.#references = references
    const age = (ingress: Ingress) => `${ingress.metadata.creationTimestamp} ${keyOf(ingress)}`
    for (const ingress of ingresses.toSorted((a, b) => (age(a) < age(b) ? -1 : 1)))
      this.#attempt(ingress, 'InvalidIngress', () => this.#add(ingress))
    for (const routes of this.#routes.values()) routes.sort((a, b) => rank(b) - rank(a))
  }

  match(host: string, path: string): Route | undefined {
    for (const pattern of patternsOf(host)) {
      const route = this.#routes.get(pattern)?.find((one) => matches(one, path))
      if (route) return route
    }
    return undefined
  }

  certificate(host: string): KeyPair | undefined {
    return patternsOf(host)
      .map((pattern) => this.#certificates.get(pattern))
      .find(Boolean)
  }

  hasTls(host: string): boolean {
    return patternsOf(host).some((pattern) => this.#certificates.has(pattern))
  }

  #add(ingress: Ingress): void {
    const { rules = [], defaultBackend } = ingress.spec ?? {}
    const annotations = this.#annotations(ingress)
    if (!annotations || annotations.isClosed) this.rejected.add(keyOf(ingress))
    if (!annotations) return
    if (annotations.ignored.length > 0)
      this.#warn(ingress, 'UnsupportedAnnotation', `These annotations have no effect: ${annotations.ignored.join(', ')}`)
    const targetOf = (backend: IngressBackend) => ({ ingress: keyOf(ingress), annotations, backend: this.#backend(ingress, backend) })
    for (const { host = '', http } of rules)
      for (const path of http?.paths ?? [])
        this.#attempt(ingress, 'InvalidIngress', () =>
          this.#addRoute(ingress, host, { ...targetOf(path.backend), ...this.#path(ingress, path, annotations) }),
        )
    const hosts = rules.length > 0 ? [...new Set(rules.map(({ host = '' }) => host))] : ['']
    this.#addCertificates(ingress, hosts)
    if (defaultBackend) for (const host of hosts) this.#addRoute(ingress, host, { type: 'default', path: '', ...targetOf(defaultBackend) })
  }

  /** A protected Ingress keeps its routes even if it is invalid. Otherwise a wider rule could serve its paths to everyone. */
  #annotations(ingress: Ingress): Annotations | undefined {
    const parsed = this.#attempt(ingress, 'InvalidIngress', () => parseAnnotations(ingress))
    const unenforced = accessControlOf(ingress).filter((key) => !parsed || parsed.ignored.includes(key))
    if (unenforced.length === 0) return parsed
    const remedy = parsed ? 'Remove these annotations, or use another ingress controller' : 'Correct the invalid annotation'
    this.#warn(ingress, 'AccessControlNotEnforced', `Cannot enforce ${unenforced.join(', ')}, so all requests get 503. ${remedy}`)
    return closedAnnotations(ingress)
  }

  /** A protected path with an invalid pattern refuses every request that the pattern might have matched. */
  #path(ingress: Ingress, rule: HTTPIngressPath, annotations: Annotations): Omit<Route, 'ingress' | 'backend'> {
    try {
      return { ...compilePath(rule, annotations), annotations }
    } catch (error) {
      if (!annotations.isClosed && !annotations.sourceRanges) throw error
      const { path = '' } = rule
      const start = literalStart(path)
      this.#warn(ingress, 'AccessControlNotEnforced', `${messageOf(error)}. Requests that start with ${start} get 503`)
      return { ...compilePath({ ...rule, path: start }, annotations), path, annotations: closedAnnotations(ingress) }
    }
  }

  #backend(ingress: Ingress, { service, resource }: IngressBackend): Backend {
    if (!service) throw new Error(`The backend ${resource?.kind} "${resource?.name}" is not supported: backends must be Services`)
    const backend = {
      namespace: ingress.metadata.namespace ?? '',
      service: service.name,
      port: service.port?.name || (service.port?.number ?? 0),
    }
    this.#attempt(ingress, 'BackendNotFound', () => this.#references.checkBackend(backend))
    return backend
  }

  #addRoute(ingress: Ingress, host: string, route: Route): void {
    const routes = this.#routes.get(host) ?? []
    this.#routes.set(host, routes)
    const key = JSON.stringify([host, route.type, route.path])
    const older = this.#served.get(key)
    this.#served.set(key, older ?? route)
    if (older) this.#warn(ingress, 'RuleConflict', `${host || '*'}${route.path || '/'} is already served by Ingress ${older.ingress}`)
    else routes.push(route)
  }

  #addCertificates(ingress: Ingress, ruleHosts: readonly string[]): void {
    const givenToAll = new Set<KeyPair['certificate'] | undefined>()
    for (const { hosts, secretName } of ingress.spec?.tls ?? []) {
      const load = (name: string) => this.#references.keyPair(ingress.metadata.namespace ?? '', name)
      const pair = secretName ? this.#attempt(ingress, 'InvalidTLSSecret', () => load(secretName)) : undefined
      if (!hosts?.length && givenToAll.has(pair?.certificate)) continue
      if (!hosts?.length) givenToAll.add(pair?.certificate)
      for (const host of hosts?.length ? hosts : ruleHosts) {
        const older = this.#certificates.get(host)
        if (!older) this.#certificates.set(host, pair)
        else if (pair && pair.certificate !== older.certificate)
          this.#warn(ingress, 'RuleConflict', `Secret "${secretName}" is not used for ${host || '*'}, which already has a certificate`)
      }
    }
  }

  #attempt<T>(ingress: Ingress, reason: string, run: () => T): T | undefined {
    try {
      return run()
    } catch (error) {
      this.#warn(ingress, reason, messageOf(error))
      return undefined
    }
  }

  #warn(ingress: Ingress, reason: string, message: string): void {
    const problems = this.problems.get(keyOf(ingress)) ?? []
    problems.push({ type: 'Warning', reason, message })
    this.problems.set(keyOf(ingress), problems)
  }
}

/** Text with which every match of the pattern begins. */
const literalStart = (pattern: string): string => (!pattern.includes('|') && /^[\w/-]{1,200}(?![?*{])/.exec(pattern)?.[0]) || '/'

function compilePath({ path = '', pathType }: HTTPIngressPath, { useRegex }: Annotations): Pick<Route, 'type' | 'path' | 'regex'> {
  if (pathType === 'Exact') return { type: 'exact', path }
  if (useRegex) {
    const regex = path.length > regexLengthMax ? `it is longer than ${regexLengthMax} characters` : regexOf(`(?i)${path}`)
    if (typeof regex === 'string') throw new Error(`Path ${JSON.stringify(path.slice(0, 100))} is not a valid regular expression: ${regex}`)
    return { type: 'regex', path, regex }
  }
  // Charts for Google's and Amazon's controllers write a prefix as /path/*.
  return { type: 'prefix', path: path.replace(pathType === 'Prefix' ? /\/$/ : /\/\*?$/, '') }
}
