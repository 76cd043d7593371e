import t from 'tap'
import { kubernetesVersions } from '../../../../src/base/kubernetes-version.js'
import { openApiResponse } from '../../../../src/finders/manifests/helm/drivers/open-api.js'
import { startServer } from '../../../../src/finders/manifests/helm/drivers/server.js'
import { widgetCrd } from '../../../support/manifests.js'

t.setTimeout(300_000)

/** Returns the document as JSON without descriptions. An `allOf` that only joined a reference to its description is unwrapped too. */
const withoutDescriptions = (document) =>
  JSON.stringify(document, (_, value) => {
    if (typeof value?.description !== 'string') return value
    const { description, ...rest } = value
    return Object.keys(rest).join() === 'allOf' ? rest.allOf[0] : rest
  })

for (const version of [kubernetesVersions[0], kubernetesVersions.at(-1)])
  t.test(`Helm gets the API server's documents of ${version}, apart from descriptions`, async (t) => {
    await using cluster = await startServer(version)
    const get = (path) => openApiResponse(cluster, path).then((response) => response && JSON.parse(Buffer.from(response.body)))
    const custom = ['apis/example.com/v1', 'apis/example.com/v1beta1']
    t.notOk((await get('/openapi/v3')).paths[custom[0]])
    await cluster.client.raw('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', { method: 'POST', body: widgetCrd() })
    await cluster.waitFor(widgetCrd(), 'Established')
    const { paths } = await get('/openapi/v3')
    const served = Object.keys((await cluster.client.raw('/openapi/v3')).paths).filter((name) => /^(api|apis\/.+)\/v/.test(name))
    t.same(Object.keys(paths).sort(), served.sort())
    for (const [name, { serverRelativeURL }] of Object.entries(paths)) {
      const [ours, theirs] = [await get(serverRelativeURL), await cluster.client.raw(serverRelativeURL)]
      if (custom.includes(name)) t.equal(ours, undefined, `${name} is left to the server`)
      else t.ok(withoutDescriptions(ours) === withoutDescriptions(theirs), name)
    }
  })
