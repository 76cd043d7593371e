/**
 * Serves /flagz and /statusz (KEP-4828, KEP-4827) as text, or as a config.k8s.io object if the Accept header names its kind. Plain
 * application/json is not supported.
 */

import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import { toYaml } from '../../api/codec/yaml-text.js'
import { formatTime } from '../../api/meta/time.js'
import type { HandlerResult } from '../pipeline/request.js'
import { notAcceptable, parseAccept } from '../response/negotiation.js'
import { versionInfo } from './version.js'

export interface StatusFacts {
  readonly kubernetesVersion: KubernetesVersion
  /** The server's start time and the current time, in milliseconds since the epoch. */
  readonly since: number
  readonly now: number
  /** The paths in the index at /. */
  readonly paths: readonly string[]
}

interface Page {
  readonly kind: 'Flagz' | 'Statusz'
  readonly lines: readonly string[]
  readonly fields: Readonly<Record<string, unknown>>
}

const encoder = new TextEncoder()
const component = 'apiserver'
const group = 'config.k8s.io'
const versions = ['v1beta1', 'v1alpha1']
const warning =
  'This endpoint is not meant to be machine parseable, has no formatting compatibility guarantees and is for debugging purposes only.'
/** /statusz lists only debugging endpoints, so it omits these API paths. */
const apiPaths = new Set(['api', 'apis', 'openapi', 'openid', '.well-known'])

/** `flags` maps names to values. Throws ApiError 406. */
export function flagz(accept: string | undefined, flags: Readonly<Record<string, string>>): HandlerResult {
  const lines = Object.entries(flags).map(([name, value]) => `${name}=${value}`)
  return pageAs(accept, { kind: 'Flagz', lines, fields: { flags } })
}

/** Throws ApiError 406. */
export function statusz(accept: string | undefined, { kubernetesVersion, since, now, paths }: StatusFacts): HandlerResult {
  const seconds = Math.max(0, Math.floor((now - since) / 1000))
  const folders = [...new Set(paths.map((path) => path.split('/')[1] ?? ''))].filter((one) => one !== '' && !apiPaths.has(one)).sort()
  const shown = folders.map((folder) => `/${folder}`)
  const { major, minor, gitVersion, goVersion } = versionInfo(kubernetesVersion)
  const binary = gitVersion.replace(/^v|[+].*$/g, '')
  return pageAs(accept, {
    kind: 'Statusz',
    lines: [
      '',
      `Started: ${unixDate(since)}`,
      `Up: ${Math.floor(seconds / 3600)} hr ${twoDigits(Math.floor(seconds / 60) % 60)} min ${twoDigits(seconds % 60)} sec`,
      `Go version: ${goVersion}`,
      `Binary version: ${binary}`,
      `Emulation version: ${major}.${minor}`,
      `Paths: ${shown.join(' ')}`,
    ],
    fields: {
      startTime: formatTime(since),
      uptimeSeconds: seconds,
      goVersion,
      binaryVersion: binary,
      emulationVersion: `${major}.${minor}`,
      paths: shown,
    },
  })
}

function pageAs(accept: string | undefined, { kind, lines, fields }: Page): HandlerResult {
  const clauses = parseAccept(accept ?? '')
  for (const { type, params } of clauses.length > 0 ? clauses : parseAccept('*/*')) {
    const version = params.get('v') ?? ''
    const isStructured = params.get('as') === kind && params.get('g') === group && versions.includes(version)
    if (isStructured && (type === 'application/json' || type === 'application/yaml')) {
      const object = { kind, apiVersion: `${group}/${version}`, metadata: { name: component }, ...fields }
      const text = type === 'application/yaml' ? toYaml(object) : JSON.stringify(object, undefined, 2)
      return respond(`${type};g=${group};v=${version};as=${kind}`, text, version === 'v1alpha1' ? deprecated(kind) : {})
    }
    if (['text/plain', 'text/*', '*/*'].includes(type) && !['as', 'g', 'v'].some((one) => params.has(one)))
      return respond('text/plain; charset=utf-8', `\n${component} ${kind.toLowerCase()}\nWarning: ${warning}\n${lines.join('\n')}\n`, {})
  }
  throw notAcceptable('only the following media types are accepted: application/json, application/yaml, text/plain')
}

function respond(type: string, text: string, more: Readonly<Record<string, string>>): HandlerResult {
  return { type: 'bytes', code: 200, headers: { 'content-type': type, ...more }, body: encoder.encode(text) }
}

function deprecated(kind: Page['kind']): Readonly<Record<string, string>> {
  return { warning: `299 - "This version of the ${kind.toLowerCase()} endpoint is deprecated. Please use a newer version."` }
}

/** As date(1) prints it: 'Thu Dec 24 11:19:49 UTC 2026'. */
function unixDate(ms: number): string {
  const [day = '', date = '', month = '', year = '', time = ''] = new Date(ms).toUTCString().replace(',', '').split(' ')
  return `${day} ${month} ${date.replace(/^0/, ' ')} ${time} UTC ${year}`
}

function twoDigits(number: number): string {
  return String(number).padStart(2, '0')
}
