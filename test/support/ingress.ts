/** Manifests and a client for tests of the cloud and ingress add-ons. */
import { once } from 'node:events'
import http from 'node:http'
import https from 'node:https'
import { text } from 'node:stream/consumers'

export const object = (apiVersion, kind, name, fields = {}, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name, ...metadata },
  ...fields,
})
export const backend = (name, port = { number: 80 }) => ({ service: { name, port } })
export const path = (path, service, pathType = 'Prefix') => ({ path, pathType, backend: backend(service) })
export const rule = (host, ...paths) => ({ host, http: { paths } })
export const ingress = (name, spec, annotations = {}) => object('networking.k8s.io/v1', 'Ingress', name, { spec }, { annotations })
export const loadBalancer = (name, spec = {}) =>
  object('v1', 'Service', name, { spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec } })
export const claim = (name, spec = {}) =>
  object('v1', 'PersistentVolumeClaim', name, {
    spec: { storageClassName: 'troupe-disk', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
  })

/** Waits for the address of a Service or Ingress. */
export async function addressOf(cluster, ref) {
  return (await cluster.waitFor(ref, ({ status }) => status.loadBalancer.ingress)).status.loadBalancer.ingress[0]
}

/** Sends the request for a URL to this port of 127.0.0.1, with the path exactly as written. */
export async function send(port, url, { body, headers, ...options } = {}) {
  const [, scheme, host, path] = /^(\w+):\/\/([^/]*)(.*)$/.exec(url)
  const target = { host: '127.0.0.1', port, path, headers: { host, ...headers }, agent: false, rejectUnauthorized: false }
  const [response] = await once({ http, https }[scheme].request({ ...target, ...options }).end(body), 'response')
  const subject = response.socket.getPeerCertificate?.().subject?.CN
  return { status: response.statusCode, headers: response.headers, subject, body: await text(response) }
}
