// A minimal Kubernetes client, so that the example needs no packages. It reads only hunt's kubeconfig, which is JSON with a token.
import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

const { clusters, users } = JSON.parse(readFileSync(process.env.KUBECONFIG, 'utf8'))
const { cluster } = clusters[0]
const ca = Buffer.from(cluster['certificate-authority-data'], 'base64')

async function send(method, path, body, type = 'application/json') {
  const headers = { authorization: `Bearer ${users[0].user.token}`, 'content-type': type }
  const response = await new Promise((resolve, reject) => {
    request(cluster.server + path, { method, headers, ca }, resolve).on('error', reject).end(JSON.stringify(body))
  })
  if (response.statusCode >= 300) throw new Error((await json(response)).message)
  return response
}

export async function list(path) {
  return (await json(await send('GET', path))).items
}

/** Returns whether it created the object. */
export async function createIfAbsent(path, object) {
  if ((await list(path)).some(({ metadata }) => metadata.name === object.metadata.name)) return false
  await json(await send('POST', path, object))
  return true
}

export async function apply(path, object) {
  await json(await send('PATCH', `${path}?fieldManager=widgets&force=true`, object, 'application/apply-patch+yaml'))
}

/** Calls `onChange` whenever the objects may have changed, which includes each new connection. */
export async function watch(path, onChange) {
  for (;;) {
    try {
      const events = await send('GET', `${path}?watch=true`)
      onChange()
      for await (const _ of events) onChange()
    } catch (error) {
      console.error(error.message)
    }
    await sleep(100)
  }
}
