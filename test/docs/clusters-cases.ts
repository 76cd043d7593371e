/** Run by clusters.test.ts as an ordinary user. */
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { until } from '../support/cluster.js'
import { docExamples } from '../support/doc-examples.js'
import { buildImage, ociArchiveOf } from '../support/image-builder.js'
import { baseLayer } from '../support/image-recipes.js'

process.env['PATH'] += `:${dirname(process.env['HELM'] ?? '')}`
const env = { TROUPE_REGISTRY_MIRRORS: '*=off' }

await t.test('running a local cluster', async (t) => {
  const { block, sh } = docExamples(t, 'docs/guides/clusters.md', env)
  const run = async (heading: string) => (await sh(block(heading, 'sh'))).stdout
  await sh('kubectl config set-context mine; kubectl config use-context mine')
  t.match(await run('Start a cluster'), /Runtime +oci .*(node-\d +Ready .*){3}/s)

  // A ready container may not have printed yet. A person is slower to type the next command than a script is.
  const [deploy, logs] = block('Deploy an application', 'sh').split(/(?=kubectl logs)/)
  const rollout = await sh(deploy)
  await until('the line is collected', async () => (await sh('troupe search -l app=web')).stdout.includes('hello'))
  t.match(rollout.stdout + (await sh(logs)).stdout, block('Deploy an application', 'text'))

  t.match(await run('Install a Helm chart'), block('Install a Helm chart', 'text'))
  t.match(await run('Use add-ons'), /web-\S+ +\d+m +\d+Mi.*Z default\/web-\S+\/shell: hello\n/s)
  const pods = (await sh('kubectl get pods -o name')).stdout
  t.match(await run('Stop the cluster'), /troupe +stopped +oci/)
  t.match(await run('Start it again'), /Runtime +oci /)
  t.equal((await sh('kubectl get pods -o name')).stdout, pods)
  const { stderr } = await sh(`troupe stop; troupe start --addons metrics; troupe stop; ${block('Start it again', 'sh')}`)
  t.match(stderr, /Remembered options.*--addons metrics\n/)
  t.match((await sh(block('Delete the cluster', 'sh'))).stderr, 'Deleted cluster "troupe"')
  t.equal((await sh('kubectl config get-contexts -o name')).stdout, 'mine\n')
  t.match((await sh('kubectl config current-context', 1)).stderr, 'current-context is not set')
})

await t.test('running your own image', async (t) => {
  const { block, dir, js, sh } = docExamples(t, 'docs/guides/images.md', env)
  t.match((await sh(block('The built-in image', 'sh'))).stdout, /\nhello\n$/)

  // This archive stands in for the reader's `docker save`.
  const image = await buildImage([baseLayer()], { config: { Cmd: ['sh', '-c', 'trap exit TERM; sleep 600 & wait'] } })
  writeFileSync(join(dir, 'my-app.tar'), await ociArchiveOf(image, ['docker.io/library/my-app:latest']))
  t.match((await sh(block('Import your image', 'sh', 1))).stdout, block('Import your image', 'text'))

  t.match((await sh(block('Free disk space', 'sh'))).stdout, /SOURCE\ntroupe.local\/shell:latest .*\n$/)
  await js(block('Which clusters get the image', 'js'))
  t.match((await sh('troupe image ls')).stdout, 'my-app:latest')
})

await t.test('troubleshooting', async (t) => {
  const { block, sh } = docExamples(t, 'docs/guides/troubleshooting.md', env)
  const { stdout } = await sh(block('Check the machine', 'sh'))
  for (const line of block('Check the machine', 'text').trimEnd().split('\n')) t.match(stdout, line)
})
