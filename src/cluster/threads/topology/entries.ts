/**
 * Maps entry names to the worker scripts in actors/. Each script is a bundle, because a thread loads one file several times faster than
 * many modules.
 */
import { CodedError } from '../../../base/errors.js'

const entries: Readonly<Record<string, URL>> = {
  'store-replica': new URL('../../../../actors/store-replica.cjs', import.meta.url),
  'store-proxy': new URL('../../../../actors/store-proxy.cjs', import.meta.url),
  apiserver: new URL('../../../../actors/apiserver.cjs', import.meta.url),
  scheduler: new URL('../../../../actors/scheduler.cjs', import.meta.url),
  controller: new URL('../../../../actors/controller.cjs', import.meta.url),
  activator: new URL('../../../../actors/activator.cjs', import.meta.url),
  elector: new URL('../../../../actors/elector.cjs', import.meta.url),
  federation: new URL('../../../../actors/federation.cjs', import.meta.url),
  kubelet: new URL('../../../../actors/kubelet.cjs', import.meta.url),
  external: new URL('../../../../actors/external.cjs', import.meta.url),
  dns: new URL('../../../../actors/dns.cjs', import.meta.url),
  routes: new URL('../../../../actors/routes.cjs', import.meta.url),
  proxy: new URL('../../../../actors/proxy.cjs', import.meta.url),
}

/** The worker entry of a StartSpec. */
export function entryOf(entry: string): URL {
  const url = entry.endsWith('-addon') ? new URL(`../../../../actors/${entry}.cjs`, import.meta.url) : entries[entry]
  if (!url) throw new CodedError('InvalidChildSpec', `Cannot start "${entry}": there is no such entry`)
  return url
}

/** The job pool's entry. */
export const jobsEntry = new URL('../../../../actors/jobs.js', import.meta.url)
