// The plumbing of bucket.mjs: JSON clients for Kubernetes and for $SERVICE_URL, watches, and a work queue. It needs no packages.
import { readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

const config = JSON.parse(readFileSync(process.env.KUBECONFIG, 'utf8'))
const [{ cluster }, { user }] = [config.clusters[0], config.users[0]]
const pem = (base64) => base64 && atob(base64)
const tls = {
  ca: pem(cluster['certificate-authority-data']),
  cert: pem(user['client-certificate-data']),
  key: pem(user['client-key-data']),
}
const headers = { 'content-type': 'application/json' }
const toKubernetes = { ...tls, headers: { ...headers, ...(user.token && { authorization: `Bearer ${user.token}` }) } }

/** Rejects with an error that has the `status` of an unsuccessful response. */
async function open(url, options, body) {
  const { request } = url.startsWith('https:') ? https : http
  const response = await new Promise((resolve, reject) => request(url, options, resolve).on('error', reject).end(JSON.stringify(body)))
  const status = response.statusCode
  if (status >= 300) throw Object.assign(new Error(`${options.method} ${url}: ${status} ${await text(response)}`), { status })
  return response
}

const clientOf = (server, options) => async (method, path, body) =>
  JSON.parse((await text(await open(server + path, { ...options, method }, body))) || '{}')

export const kube = clientOf(cluster.server, toKubernetes)
export const cloud = clientOf(process.env.SERVICE_URL, { headers })

/** Calls `onName` for each object that may have changed. That includes those that were deleted between two watches. */
export async function watch(path, onName) {
  const known = new Set()
  for (; ; await sleep(50))
    try {
      const { items, metadata } = await kube('GET', path)
      for (const item of items) known.add(item.metadata.name)
      for (const name of known) onName(name)
      const url = `${cluster.server}${path}?watch=true&resourceVersion=${metadata.resourceVersion}`
      for await (const line of createInterface(await open(url, { ...toKubernetes, method: 'GET' }))) {
        const { type, object } = JSON.parse(line)
        if (type === 'ERROR') break
        known.add(object.metadata.name)
        onName(object.metadata.name)
      }
    } catch (error) {
      console.error(error.message)
    }
}

/** Returns a function that queues a name, unless it is already waiting. `work` gets one name at a time. */
export function workQueue(work) {
  const waiting = new Set()
  let last = Promise.resolve()
  return (name) => {
    if (waiting.has(name)) return
    waiting.add(name)
    last = last.then(() => waiting.delete(name) && work(name))
  }
}
