/** Run by gateway.test.ts as an ordinary user. The recipe runs as typed, except that its downloads are local files. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'
import { buildImage, ociArchiveOf } from '../support/image-builder.js'
import { withLibraries } from '../support/image-recipes.js'

const { TRAEFIK, NGINX_ARCHIVE, DOWNLOADS } = process.env
const heading = 'Use the Gateway API'

await t.test('Traefik serves an HTTPRoute', async (t) => {
  const { dir, sh, up, block } = docExamples(t, 'docs/guides/networking.md', { TROUPE_REGISTRY_MIRRORS: '*=off' })
  const recipe = block(heading, 'sh', 1)
  const chart = (await sh(`helm show chart ${DOWNLOADS}/traefik`)).stdout
  t.match(recipe, `--version ${/^version: (.*)/m.exec(chart)[1]} `, "the chart is the recipe's")
  const crds = readFileSync(`${DOWNLOADS}/standard/gateway.networking.k8s.io_gateways.yaml`, 'utf8')
  t.match(recipe, `/${/bundle-version: (.*)/.exec(crds)[1]}/`, "the CRDs are the recipe's")

  // conda-forge's build needs the dynamic loader, although ldd lists no library for it.
  const layer = [...withLibraries('/bin/true'), { name: 'traefik', mode: 0o755, content: readFileSync(TRAEFIK) }]
  const image = await buildImage([layer], { config: { Entrypoint: ['/traefik'] }, compress: (tar) => tar })
  writeFileSync(join(dir, 'traefik.tar'), await ociArchiveOf(image, [`docker.io/traefik:${/^appVersion: (.*)/m.exec(chart)[1]}`]))
  await sh(`troupe image import traefik.tar; troupe image import ${NGINX_ARCHIVE}`)

  await up(block(heading, 'sh'))
  const { stdout } = await sh(recipe.replace(/https:\S+\.yaml/, `${DOWNLOADS}/standard`).replace(/oci:\S+/, `${DOWNLOADS}/traefik`))
  t.match(stdout, /Welcome to nginx/)
  const statusOf = async (host: string) =>
    (await sh(`curl -s -o /dev/null -w '%{http_code}' -H 'Host: ${host}' http://127.0.0.1:8080`)).stdout
  t.equal(await statusOf('other.localhost'), '404', 'a host without a route')
  await sh(`kubectl wait gateway/traefik-gateway --for=jsonpath='{.status.addresses[0].value}'`)

  await sh(
    `kubectl patch httproute shop --type=json -p '[{"op": "replace", "path": "/spec/rules/0/backendRefs/0/name", "value": "absent"}]'`,
  )
  await sh('until kubectl describe httproute | grep BackendNotFound; do sleep 0.2; done')
  await sh('kubectl delete -f route.yaml')
  while ((await statusOf('shop.localhost')) !== '404') await sh('sleep 0.2')
})
