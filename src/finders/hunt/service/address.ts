/** Inserts the outside service's address into the user's commands and manifests, and removes it from the data that runs compare. */

import { textOfBase64, toBase64 } from '../../../base/bytes.js'
import { isRecord } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { OutsideService } from './http.js'

export const serviceVariable = 'SERVICE_URL'

/**
 * Replaces `{service}` with `url` in every string of plain data. It leaves `${service}` alone, because that is a shell variable. Without a
 * `url`, the data is returned unchanged.
 */
export const withAddress = <T>(data: T, url: string | undefined): T =>
  data && url ? JSON.parse(JSON.stringify(data).replace(/(?<!\$)\{service\}/g, url)) : data

/**
 * Replaces the service's addresses with `<service>`. They differ between parallel jobs, and can appear in the service's responses and in a
 * status that the operator writes.
 */
export function withoutAddress(text: string, { url, directUrl }: OutsideService): string {
  const hosts = [url, directUrl].map((one) => new URL(one).host)
  return text.replace(/\d+(\.\d+){3}:\d+/g, (host) => (hosts.includes(host) ? '<service>' : host))
}

function secretWithoutAddress(secret: KubeObject, service: OutsideService): KubeObject {
  const { apiVersion, data } = secret
  if (apiVersion !== 'v1' || !isRecord(data)) return secret
  const entries = Object.entries(data).map(([key, value]) => {
    const text = textOfBase64(String(value))
    const plain = withoutAddress(text, service)
    return [key, plain === text ? value : toBase64(new TextEncoder().encode(plain))]
  })
  return { ...secret, data: Object.fromEntries(entries) }
}

const converted = new WeakMap<KubeObject, KubeObject>()

export function objectWithoutAddress(object: KubeObject, service: OutsideService): KubeObject {
  if (!converted.has(object)) {
    const text = JSON.stringify(object)
    const plain = withoutAddress(object.kind === 'Secret' ? JSON.stringify(secretWithoutAddress(object, service)) : text, service)
    converted.set(object, plain === text ? object : JSON.parse(plain))
  }
  return converted.get(object) ?? object
}
