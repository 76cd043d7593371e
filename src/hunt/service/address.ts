/** Gives the service's address to the user's commands and manifests, and takes it out of what is compared. */
import type { KubeObject } from '../../api/meta/object.js'
import { textOfBase64, toBase64 } from '../../base/bytes.js'
import { isRecord } from '../../base/records.js'
import type { OutsideService } from './http.js'

export const serviceVariable = 'SERVICE_URL'

/** Replaces `{service}` in every string of plain data. After a dollar sign, it is a shell's variable. Without a service, it is text. */
export const withAddress = <T>(data: T, url: string | undefined): T =>
  data && url ? JSON.parse(JSON.stringify(data).replace(/(?<!\$)\{service\}/g, url)) : data

/** Each job has another address, which the service may repeat in its responses, and the operator in a status. */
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
