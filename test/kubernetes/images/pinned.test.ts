/**
 * Images that are pinned by digest, without a network. The commands that error messages suggest are run as typed, with skopeo and with
 * Docker's CLI on Podman.
 */
import { exec } from 'node:child_process'
import { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import t from 'tap'
import { startCluster, until } from '../../support/cluster.js'
import { buildImage, buildIndex, digestOf, ociArchiveOf } from '../../support/image-builder.js'
import { baseLayer } from '../../support/image-recipes.js'
import { temporaryStore } from '../../support/image-store.js'
import { missingPrograms } from '../../support/images.js'
import { enterPodman, servePodman } from '../../support/podman.js'
import { missingRegistry, startRegistry } from '../../support/registry.js'

const scratch = await enterPodman()
t.setTimeout(300_000)
const skip = missingRegistry || missingPrograms({ '/usr/bin/skopeo': 'skopeo' })
const main = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url))
const shell = (script: string) =>
  promisify(exec)(`troupe() { "${process.execPath}" "${main}" "$@"; }; ${script}`, { cwd: scratch }).catch((error) => error)
const advised = (text: string, start: string) => new RegExp(`"(${start} [^"]+)"`).exec(text)[1]

t.test('an import under an unverifiable digest needs trustDigest, and never overrides a verified digest', async (t) => {
  const { store } = temporaryStore(t)
  const [real, other, foreign] = await Promise.all([
    buildImage([]),
    buildImage([[{ name: 'a' }]]),
    buildImage([], { architecture: 'mips' }),
  ])
  const index = buildIndex([foreign, real])
  const load = async (image, options, name = 'bare') => (await store.import(Readable.from([await ociArchiveOf(image, [name])]), options))[0]
  const nameOf = ({ root }) => `registry.test/app@${root.digest}`
  const tag = nameOf(index)

  await t.rejects(load(other, { tag }), { code: 'InvalidImage', message: /cannot be verified/ })
  await t.rejects(load(index, { tag: nameOf(foreign) }), { code: 'InvalidImage' }, "another platform's manifest")
  await t.rejects(load(other, { tag: 'app:1', trustDigest: true }), { code: 'InvalidOption' })
  await load(other, {}, tag)
  t.equal(await store.get(tag), undefined, "a digest in the archive's own image name is not trusted")

  const trusted = await load(other, { tag, trustDigest: true })
  t.strictSame([trusted.repoDigests, trusted.unverifiedDigests], [[nameOf(other)], [tag]])
  const proven = await load(index, { tag: tag.replace('@', ':1@') })
  t.strictSame([proven.repoTags, proven.repoDigests, (await store.get(tag)).id], [[], [tag], proven.id], 'a verified image replaces it')
  t.equal((await load(index, { tag: nameOf(real) })).id, proven.id, 'a manifest in the index')
  for (const name of [tag, tag.replace('app', 'copy')])
    await t.rejects(load(other, { tag: name, trustDigest: true }), { message: /digest of the stored image/ })
  t.equal((await load(real, { tag, trustDigest: true })).unverifiedDigests, undefined, 'the stored index verifies the digest')

  const mistake = `app@${digestOf('mistake')}`
  await load(real, { tag: mistake, trustDigest: true })
  t.strictSame((await store.remove(mistake)).deleted, [], 'removing a trusted name leaves the others')
})

t.test('the advised commands make a pinned pod run', { skip, timeout: 280_000 }, async (t) => {
  const registry = await startRegistry()
  t.teardown(registry.stop)
  const index = buildIndex([await buildImage([baseLayer()], { config: { Cmd: ['/bin/sh', '-c', 'sleep 999'] } })])
  await registry.push('app:oci', index)
  const settings = `[[registry]]\nlocation = "${registry.host}"\ninsecure = true\n`
  process.env.HOME = t.testdir({ '.config': { containers: { 'registries.conf': settings } } })
  process.env.DOCKER_HOST = await servePodman(`${scratch}/docker.sock`)
  process.env.TROUPE_IMAGE_DIR = `${scratch}/images`
  process.env.TROUPE_REGISTRY_MIRRORS = `${registry.host}=off`
  process.env.XDG_DATA_HOME = scratch
  const succeeds = async (script: string) => {
    const { code, stdout, stderr } = await shell(script)
    if (code) throw new Error(`${script}: ${stderr}`)
    return stdout
  }
  // Docker's manifest list, whose digest an OCI archive would lose.
  const repository = `docker://${registry.host}/app`
  const digest = await succeeds(`skopeo copy -q --all --format v2s2 --digestfile digest ${repository}:oci ${repository}:1 && cat digest`)
  const [image, name] = [':1@', '@'].map((separator) => `${registry.host}/app${separator}${digest}`)
  await succeeds(`podman pull -q ${image}`)
  const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'oci' })
  const create = (name) => cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers: [{ name, image }] } })
  const events = (pod, reason) => cluster.client.list('events', { fieldSelector: `involvedObject.name=${pod},reason=${reason}` })
  const imageIdOf = async (pod) =>
    (await cluster.waitFor(`pod/${pod}`, 'Ready', { timeoutMs: 120_000 })).status.containerStatuses[0].imageID

  await create('trusted')
  const command = await until('the advice', async () =>
    advised((await events('trusted', 'Failed')).map((one) => one.message).join(), 'docker save'),
  )
  const refusal = await shell(command.replace(' --trust-digest', ''))
  t.equal(refusal.code, 8)
  t.match(await succeeds(command), /import \(unverified\)/)
  t.match(await imageIdOf('trusted'), /^sha256:/)
  await until('the warning', async () => (await events('trusted', 'ImageDigestUnverified'))[0])

  await succeeds(advised(refusal.stderr, 'skopeo'))
  t.notMatch(await succeeds(`troupe image import saved-image --tag ${image}`), /unverified/)
  await create('verified')
  t.equal(await imageIdOf('verified'), name)
  await until('the later event', async () => (await events('verified', 'Started'))[0])
  t.strictSame(await events('verified', 'ImageDigestUnverified'), [])

  await cluster.stop()
  const pull = `troupe image pull ${registry.host}/app:1`
  await succeeds(`podman pull -q ${registry.host}/app:1; ${advised((await shell(pull)).stderr, 'docker save')}`)
  t.match(await succeeds(advised((await shell(pull)).stderr, 'troupe image rm')), /Untagged/, 'the advice for a tag')
})
