// An operator that copies each Secret with the annotation example.com/copy to kube-public. A copy can have no owner, because it is in
// another namespace. With the argument "lazy", the operator does not watch the copies, so it does not repair them.
import { isDeepStrictEqual as isSame } from 'node:util'
import { kube, watch, workQueue } from './controller.mjs'

const [sources, copies] = ['default', 'kube-public'].map((namespace) => `/api/v1/namespaces/${namespace}/secrets`)
const find = (path) => kube('GET', path).catch((error) => (error.status === 404 ? undefined : Promise.reject(error)))

async function reconcile(name) {
  const [source, copy] = [await find(`${sources}/${name}`), await find(`${copies}/${name}`)]
  if (!source?.metadata.annotations?.['example.com/copy']) return copy && kube('DELETE', `${copies}/${name}`)
  if (!copy) return kube('POST', copies, { metadata: { name }, data: source.data })
  if (!isSame(copy.data, source.data)) await kube('PUT', `${copies}/${name}`, { ...copy, data: source.data })
}

const enqueue = workQueue((name) => reconcile(name).catch(() => setTimeout(enqueue, 50, name)))
for (const path of process.argv[2] === 'lazy' ? [sources] : [sources, copies]) watch(path, enqueue)
