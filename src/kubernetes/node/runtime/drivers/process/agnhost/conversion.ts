/** `agnhost crd-conversion-webhook` converts a custom resource between v1, which has `hostPort`, and v2, which has `host` and `port`. */

import { text as readText } from 'node:stream/consumers'
import type { Flags } from './flags.js'
import { certificateOf, log, notFound, reply, serveHttp, urlOf } from './serve.js'

interface Converted {
  readonly apiVersion: string
  readonly [field: string]: unknown
}

interface ConversionReview {
  readonly apiVersion: string
  readonly kind: 'ConversionReview'
  readonly request: { readonly uid: string; readonly desiredAPIVersion: string; readonly objects: readonly Converted[] }
}

/** Serves the webhook at /crdconvert. */
export function crdConversionWebhook(flags: Flags): void {
  serveHttp(flags.number('port', 443), certificateOf(flags), async (request, response) => {
    const { pathname } = urlOf(request)
    if (pathname === '/readyz') return reply(response, 200, 'ok')
    if (pathname !== '/crdconvert') return notFound(response)
    const { apiVersion, kind, request: review } = JSON.parse(await readText(request)) as ConversionReview
    log('converting %d objects to %s', review.objects.length, review.desiredAPIVersion)
    let outcome: object
    try {
      outcome = {
        convertedObjects: review.objects.map((object) => convert(object, review.desiredAPIVersion)),
        result: { status: 'Success' },
      }
    } catch (error) {
      outcome = { result: { status: 'Failure', message: (error as Error).message } }
    }
    reply(response, 200, JSON.stringify({ apiVersion, kind, response: { uid: review.uid, ...outcome } }), 'application/json')
  })
}

function convert(object: Converted, to: string): Converted {
  if (object.apiVersion === to) throw new Error(`conversion from a version to itself should not call the webhook: ${to}`)
  const { host, port, hostPort, ...rest } = object
  const direction = `${object.apiVersion} ${to}`
  if (direction === 'stable.example.com/v1 stable.example.com/v2') {
    if (hostPort === undefined) return { ...object, apiVersion: to }
    const parts = String(hostPort).split(':')
    if (parts.length !== 2) throw new Error(`invalid hostPort value \`${hostPort}\``)
    return { ...rest, apiVersion: to, host: parts[0], port: parts[1] }
  }
  if (direction !== 'stable.example.com/v2 stable.example.com/v1')
    throw new Error(`unexpected conversion version "${object.apiVersion.startsWith('stable.example.com/') ? to : object.apiVersion}"`)
  if (host === undefined && port === undefined) return { ...object, apiVersion: to }
  return { ...rest, apiVersion: to, hostPort: `${host ?? ''}:${port ?? ''}` }
}
