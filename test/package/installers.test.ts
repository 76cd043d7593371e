import { existsSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import {
  assertUsable,
  assertWithinLimits,
  createProject,
  createRepository,
  install,
  packAndInstall,
  root,
  run,
  scratch,
  tarball,
} from './projects.js'

const otherNode = process.env['TROUPE_OTHER_NODE']
const { engines, peerDependenciesMeta } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const peers = Object.keys(peerDependenciesMeta)
let fromGit = ''
let fromTarball = ''

t.test('both ways install the same files', { timeout: 1_200_000 }, async (t) => {
  const repository = await createRepository()
  await run(process.execPath, repository, 'npm', 'run', 'prepare')
  t.notOk(existsSync(join(repository, 'dist')), 'the prepare script builds nothing in a clone')
  ;[fromGit, fromTarball] = await Promise.all([
    install(process.execPath, 'from git', `git+${pathToFileURL(repository)}`),
    packAndInstall(otherNode ?? process.execPath, repository),
  ])
  const filesOf = (project) => readdirSync(join(project, 'node_modules/troupe'), { recursive: true })
  t.same(filesOf(fromGit).sort(), filesOf(fromTarball).sort())
  for (const project of [fromGit, fromTarball]) assertWithinLimits(t, project)
})

t.test('publint and Are the Types Wrong accept the tarball', { timeout: 1_200_000 }, async (t) => {
  const tools = await install(process.execPath, 'linters', 'publint@0.3.25', '@arethetypeswrong/cli@0.18.5')
  const lint = (name, ...args) => run(process.execPath, tools, join(tools, 'node_modules/.bin', name), ...args)
  t.notMatch(await lint('publint', 'run', tarball(), '--strict'), /Errors|Warnings/)
  // Vitest cannot be required, and Jest loads the other two by name. They have no CommonJS build.
  const esmOnly = ['vitest', 'jest-environment', 'jest-teardown']
  t.match(await lint('attw', tarball(), '--exclude-entrypoints', ...esmOnly), 'No problems found')
  t.match(await lint('attw', tarball(), '--ignore-rules', 'cjs-resolves-to-esm', '--entrypoints', ...esmOnly), 'No problems found')
})

const skip = !otherNode && 'a second Node is missing: export TROUPE_OTHER_NODE=/path/to/bin/node'
t.test('each Node runs what the other built', { skip, timeout: 1_200_000 }, async (t) => {
  await assertUsable(t, otherNode, fromGit)
  await assertUsable(t, process.execPath, fromTarball)
})

const nodeFrom = (variable) => ({
  node: process.env[variable] ?? process.execPath,
  skip: !process.env[variable] && `a version of Node is missing: export ${variable}=/path/to/bin/node`,
})
const [oldest, newest] = ['TROUPE_OLDEST_NODE', 'TROUPE_NEWEST_NODE'].map(nodeFrom)

t.test('the oldest Node is the one that package.json promises', { skip: oldest.skip }, async (t) => {
  t.match(await run(oldest.node, root, 'node', '--version'), `v${/[\d.]+/.exec(engines.node)[0]}.`)
})
t.test('the newest Node is not older than this one', { skip: newest.skip }, async (t) => {
  t.ok(
    Number.parseInt(await run(newest.node, root, 'node', '-p', 'process.versions.node'), 10) >= Number.parseInt(process.versions.node, 10),
  )
})

t.test("client certificates are verified alike on each Node, whose ways to read a peer's chain differ", async (t) => {
  for (const { node, skip } of [oldest, nodeFrom('TROUPE_OTHER_NODE'), newest])
    t.test(node, { skip }, (t) => t.resolves(run(node, root, 'node', 'dist/test/kubernetes/apiserver/client-trust.test.js')))
})

t.test("pnpm on the newest Node, and Yarn's Plug'n'Play on the oldest", { timeout: 1_200_000 }, async (t) => {
  const tools = await install(process.execPath, 'tools', '--ignore-scripts', 'pnpm@10.34.10', '@yarnpkg/cli-dist@4.19.0')
  const registry = (await run(process.execPath, tools, 'npm', 'config', 'get', 'registry')).trim()
  const [pnpm, yarn] = ['pnpm', 'yarn'].map((name) => join(tools, 'node_modules/.bin', name))
  const emptyPeers = peers.map((name, i) => [name, `file:${createProject(`peer-${i}`, { name, version: '1.0.0' })}`])
  const manifest = { dependencies: { troupe: `file:${tarball()}`, ...Object.fromEntries(emptyPeers) } }
  const [withPnpm, withYarn] = ['with pnpm', 'with yarn'].map((name) => createProject(name, manifest))
  writeFileSync(join(withYarn, '.yarnrc.yml'), JSON.stringify({ npmRegistryServer: registry, pnpFallbackMode: 'none' }))
  await Promise.all([
    run(newest.node, withPnpm, pnpm, 'install', '--store-dir', join(scratch, 'pnpm-store')),
    run(oldest.node, withYarn, yarn, 'install'),
  ])
  t.notOk(existsSync(join(withYarn, 'node_modules')), "Yarn uses Plug'n'Play")
  t.equal(await run(newest.node, withPnpm, pnpm, 'exec', 'node', 'one-pod.mjs'), 'ok\n')
  t.match(await run(oldest.node, withYarn, yarn, 'node', 'one-pod.mjs'), /^ok$/m)
  t.match(await run(newest.node, withPnpm, pnpm, 'exec', 'troupe', '--version'), /^\d+\.\d+/)
  // Both treat an entry of peerDependenciesMeta as an optional peer of any version.
  const besideTroupe = join(realpathSync(join(withPnpm, 'node_modules/troupe')), '..')
  for (const name of peers) {
    t.ok(existsSync(join(besideTroupe, name)), `pnpm links ${name}`)
    const load = `require('module').createRequire(require.resolve('troupe/package.json'))('${name}/package.json').name`
    t.equal(await run(oldest.node, withYarn, yarn, 'node', '--no-warnings', '-p', load), `${name}\n`)
  }
})

t.test('npm resolves no optional peer, so none conflicts with a project that does not use it', { timeout: 1_200_000 }, async (t) => {
  // npm 11.13 would add the newest Vitest, whose Vite wants another esbuild than Pepr does.
  const npm = join(await install(process.execPath, 'npm', 'npm@11.13.0'), 'node_modules/.bin/npm')
  const project = createProject('with pepr')
  for (const spec of ['pepr@1.1.4', tarball()])
    await run(process.execPath, project, npm, 'install', '--save-dev', '--package-lock-only', '--engine-strict=false', spec)
  const { packages } = JSON.parse(readFileSync(join(project, 'package-lock.json'), 'utf8'))
  t.same(
    ['troupe', ...peers].filter((name) => packages[`node_modules/${name}`]),
    ['troupe'],
  )
})

t.test('Bun and Deno simulate as Node does, and everything else asks for Node', { timeout: 1_200_000 }, async (t) => {
  const tools = await install(process.execPath, 'engines', 'bun@1.5.0', 'deno@2.9.6')
  const onNode = JSON.parse(await run(process.execPath, fromTarball, 'node', 'entry-points.mjs', 'check', 'simulate'))
  t.match(onNode, { simulate: { outcome: 'passed', hash: String }, check: { summary: String } })
  for (const [name, ...flags] of [
    ['bun', '--no-install'],
    ['deno', 'run', '-A'],
  ]) {
    const start = (...args: string[]) => run(process.execPath, fromTarball, join(tools, 'node_modules/.bin', name), ...flags, ...args)
    for (const [call, outcome] of Object.entries(JSON.parse(await start('entry-points.mjs'))))
      t.strictSame(outcome, onNode[call] ?? 'NodeRequired', `${name}: ${call}`)
    await t.rejects(start('node_modules/troupe/dist/src/cli/main.js', 'ps'), /troupe: Troupe needs Node\.js, and this is (Bun|Deno) \d/)
  }
})
