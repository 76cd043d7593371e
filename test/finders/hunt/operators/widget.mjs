// Gives each Widget an owned Secret and an unowned ConfigMap. The argument plants a bug; see ../fixtures.ts.
import { randomBytes } from 'node:crypto'
import { CoreV1Api, CustomObjectsApi, KubeConfig, Watch } from '@kubernetes/client-node'

const bug = process.argv[2]
const config = new KubeConfig()
config.loadFromFile(process.env.KUBECONFIG)
const core = config.makeApiClient(CoreV1Api)
const custom = config.makeApiClient(CustomObjectsApi)
const namespace = 'default'
const widgets = { group: 'example.com', version: 'v1', plural: 'widgets', namespace }
const reported = new Set()

const tolerate = (code) => (error) => (error.code === code ? undefined : Promise.reject(error))
const namesIn = ({ items }) => items.map(({ metadata }) => metadata.name)
const cleanUp = (name) => core.deleteNamespacedConfigMap({ namespace, name }).catch(tolerate(404))

async function ensureSecret({ apiVersion, kind, metadata: { name, uid } }) {
  if ((await core.listNamespacedSecret({ namespace, labelSelector: `widget=${uid}` })).items.length > 0) return false
  const metadata = { generateName: `${name}-`, labels: { widget: uid }, ownerReferences: [{ apiVersion, kind, name, uid }] }
  const create = () =>
    core.createNamespacedSecret({ namespace, body: { metadata, stringData: { password: randomBytes(8).toString('hex') } } })
  await (bug === 'blind-retry' ? create().catch(create) : create())
  return true
}

async function sync(name) {
  const widget = await custom.getNamespacedCustomObject({ ...widgets, name }).catch(tolerate(404))
  if (!widget) return cleanUp(name)
  if ((await ensureSecret(widget)) || bug !== 'half-created')
    await core.createNamespacedConfigMap({ namespace, body: { metadata: { name, labels: { widget: name } } } }).catch(tolerate(409))
  if (widget.status || reported.has(widget.metadata.uid)) return
  if (bug === 'dropped-conflict') reported.add(widget.metadata.uid)
  await custom
    .replaceNamespacedCustomObjectStatus({ ...widgets, name, body: { ...widget, status: { phase: 'Ready' } } })
    .catch(tolerate(409))
}

// Any other error ends the process, and the restart lists again.
async function run() {
  for (;;) {
    const cached = await custom.listNamespacedCustomObject({ ...widgets, resourceVersion: '0' })
    const served = namesIn(await core.listNamespacedConfigMap({ namespace, labelSelector: 'widget' }))
    const orphans = bug === 'edge-triggered' ? [] : served.filter((name) => !namesIn(cached).includes(name))
    for (const name of orphans) await (bug === 'trusted-cache' ? cleanUp(name) : sync(name))
    for (const name of namesIn(cached)) await sync(name)
    let queue = Promise.resolve()
    const enqueue = (type, { metadata }) => {
      if (type !== 'ERROR') queue = queue.then(() => sync(metadata.name))
    }
    const { resourceVersion } = cached.metadata
    await new Promise((done) =>
      new Watch(config).watch('/apis/example.com/v1/namespaces/default/widgets', { resourceVersion }, enqueue, done),
    )
    await queue
  }
}

run()
