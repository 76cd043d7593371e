/** A check reads all of its input or is inconclusive, and reads nothing outside the repository. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { checkManifests } from '../../../src/library/sim.js'
import { needs } from './samples.js'

t.setTimeout(290_000)

const marker = 'outside-marker'
const deployment = (name: string): string =>
  `{apiVersion: apps/v1, kind: Deployment, metadata: {name: ${name}}, spec: {selector: {matchLabels: {app: ${name}}},
    template: {metadata: {labels: {app: ${name}}}, spec: {containers: [{name: app, image: nginx}]}}}}`
const chartYaml = (name: string): string => `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n`
const quick = { seeds: 1, steps: ['install'] }

/** A Git repository with a sound chart and a sound folder, beside private files. */
function repository(t) {
  const outside = { 'a.yaml': `${marker}: [`, 'Chart.yaml': chartYaml(marker), 'kustomization.yaml': `resources: [${marker}]` }
  const chart = { 'Chart.yaml': chartYaml('app'), templates: { 'app.yaml': deployment('app') } }
  const root = join(t.testdir({ outside, repo: { chart, k8s: { 'web.yaml': deployment('web') } } }), 'repo')
  const git = (...args: string[]) => execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.test', ...args], { cwd: root })
  const at = (path: string): string => join(root, path)
  const place = (path: string): string => {
    mkdirSync(dirname(at(path)), { recursive: true })
    return at(path)
  }
  const commit = (): void => {
    git('add', '.')
    git('commit', '-qm', 'A change')
  }
  git('init', '-q')
  commit()
  return {
    at,
    commit,
    write: (path: string, text: string) => writeFileSync(place(path), text),
    link: (path: string, target: string) => symlinkSync(at(target), place(path)),
  }
}

const ofChart = ({ at }) => [[], { chart: at('chart') }]
const ofFolder = ({ at }) => [at('k8s'), {}]
const escapes = {
  "a chart's file": ['chart/linked', '../outside/a.yaml', ofChart],
  "Git's configuration": ['chart/linked', '.git/config', ofChart],
  'a subchart': ['chart/charts/db', '../outside', ofChart],
  'the chart itself': ['other', '../outside', ({ at }) => [[], { chart: at('other') }]],
  'a values file': ['values.yaml', '../outside/a.yaml', ({ at }) => [[], { chart: at('chart'), values: [at('values.yaml')] }]],
  'the accepted findings': ['accepted.yaml', '../outside/a.yaml', ({ at }) => [at('k8s'), { accepted: at('accepted.yaml') }]],
  'a file in a folder': ['k8s/a.yaml', '../outside/a.yaml', ofFolder],
  'a named file': ['a.yaml', '../outside/a.yaml', ({ at }) => [at('a.yaml'), {}]],
  'a kustomization': ['k8s/kustomization.yaml', '../outside/kustomization.yaml', ofFolder],
  'a base': [
    'base',
    '../outside',
    ({ at, write }) => {
      write('k8s/kustomization.yaml', 'resources: [../base]')
      return [at('k8s'), {}]
    },
  ],
}
for (const [name, [path, target, inputOf]] of Object.entries(escapes))
  t.test(`${name} cannot be a link out of the repository`, async (t) => {
    const repo = repository(t)
    repo.link(path, target)
    const [source, options] = inputOf(repo)
    for (const base of [undefined, 'HEAD']) {
      const error = await checkManifests(source, { ...quick, ...options, base }).catch((error) => error)
      t.match(error, { code: 'FileUnusable', message: 'leads outside the repository' })
      t.notMatch(error.message, marker)
    }
  })

t.test('a link within the repository is followed, and one of the base revision is not if it leads out', needs('helm'), async (t) => {
  const { at, link, write, commit } = repository(t)
  link('chart/linked', '../outside/a.yaml')
  write('chart/templates/fail.yaml', '{{ fail (.Files.Get "linked") }}')
  commit()
  for (const file of ['chart/linked', 'chart/templates/fail.yaml']) rmSync(at(file))
  link('chart/templates/web.yaml', 'k8s/web.yaml')
  write('chart/.helmignore', '.venv/\n')
  link('chart/.venv/python', '../outside/a.yaml')
  const result = await checkManifests([], { ...quick, chart: at('chart'), base: 'HEAD' })
  t.same([result.outcome, result.workloads.length], ['passed', 2])
  t.notMatch(JSON.stringify(result), marker)
})

t.test('a kustomization cannot leave the repository by a path, by a linked folder or by a clone', async (t) => {
  const { at, link, write } = repository(t)
  write('top/kustomization.yaml', 'resources: [../../outside]')
  link('k8s/deep/base', 'top')
  for (const entry of ['../../outside', 'deep/base', `file://${at('../outside')}`]) {
    write('k8s/kustomization.yaml', `resources: ['${entry}']`)
    await t.rejects(checkManifests(at('k8s'), quick), { code: 'FileUnusable', message: 'leads outside the repository' }, entry)
  }
})

t.test('a file:// dependency outside the repository is not read', needs('helm'), async (t) => {
  const { at, write, commit } = repository(t)
  write('../outside/templates/a.yaml', `{{ fail "${marker}" }}`)
  write('../outside/Chart.yaml', chartYaml('db'))
  write('chart/Chart.yaml', `${chartYaml('app')}dependencies: [{name: db, version: 1.0.0, repository: 'file://../../outside'}]`)
  commit()
  for (const base of [undefined, 'HEAD']) {
    const error = await checkManifests([], { ...quick, chart: at('chart'), base }).catch((error) => error)
    t.match(error, { code: 'InvalidManifest', message: /missing in charts/ })
  }
})

t.test("a chart at the root cannot read the token in Git's configuration", needs('helm'), async (t) => {
  const { at, write } = repository(t)
  write('Chart.yaml', chartYaml('root'))
  write('templates/a.yaml', '{{ fail (print "read:" (.Files.Get ".git/config")) }}')
  write('.git/config', `[http]\n\textraheader = ${marker}\n`)
  await t.rejects(checkManifests([], { ...quick, chart: at('.') }), { code: 'FileUnusable', message: '.helmignore' })
  for (const lines of ['.git/', '.git/\n!.git/config', '!.git/\n.git/']) {
    write('.helmignore', lines)
    const error = await checkManifests([], { ...quick, chart: at('.') }).catch((error) => error)
    t.match(error, { code: 'InvalidManifest' })
    t.notMatch(error.message, marker, lines)
  }
})

t.test('a chart in a folder prevents a pass, unless it is checked, excluded or a library', needs('helm'), async (t) => {
  const { at, write, commit } = repository(t)
  const outcomeOf = async (options) => (await checkManifests(at('.'), { ...quick, ...options })).outcome
  t.match(await checkManifests(at('.'), quick), { outcome: 'inconclusive', notChecked: [/^Helm charts .*exclude.*chart$/] })
  t.equal(await outcomeOf({ base: 'HEAD' }), 'inconclusive', 'although no manifest has changed')
  write('common/Chart.yaml', `${chartYaml('common')}type: library\n`)
  t.equal(await outcomeOf({ exclude: ['chart'] }), 'passed')
  commit()
  write('chart/templates/db.yaml', deployment('db'))
  t.equal(await outcomeOf({ chart: at('chart'), base: 'HEAD', steps: ['upgrade'] }), 'passed')
})

t.test('an empty input or a packaged chart prevents a pass, unless it is excluded', async (t) => {
  const { at, write, commit } = repository(t)
  write('rendered/app.yaml', '# Source: app/templates/app.yaml\n')
  write('packed/app-1.0.0.tgz', 'an archive')
  for (const [path, notChecked] of [
    ['rendered/app.yaml', /^named paths that are empty .*app.yaml$/],
    ['rendered', /^named paths that are empty .*rendered$/],
    ['packed', /^Helm charts .*app-1.0.0.tgz$/],
  ]) {
    const input = [at('k8s'), at(path)]
    t.match(await checkManifests(input, quick), { outcome: 'inconclusive', notChecked: [notChecked] }, path)
    t.equal((await checkManifests(input, { ...quick, exclude: [at(path)] })).outcome, 'passed')
  }
  commit()
  const paths = ['rendered/app.yaml', 'rendered']
  const sinceCommit = async (path) => (await checkManifests([at('k8s'), at(path)], { seeds: 1, steps: ['upgrade'], base: 'HEAD' })).outcome
  for (const path of paths) t.equal(await sinceCommit(path), 'inconclusive', `${path}, although no manifest has changed`)
  write('rendered/app.yaml', deployment('app'))
  for (const path of paths) t.equal(await sinceCommit(path), 'passed', `${path} was empty only in the base revision`)
})

t.test('a linked folder prevents a pass, unless it is read too', async (t) => {
  const { at, link, write } = repository(t)
  write('shared/db.yaml', deployment('db'))
  link('k8s/shared', 'shared')
  t.match(await checkManifests(at('k8s'), quick), { outcome: 'inconclusive', notChecked: [/^links to folders/] })
  t.match(await checkManifests([at('k8s'), at('k8s/shared')], quick), { outcome: 'passed', workloads: { length: 2 } })
})

t.test('an application that is left out prevents a pass of the library too', async (t) => {
  const { at, write } = repository(t)
  write('k8s/db.yaml', '{apiVersion: helm.cattle.io/v1, kind: HelmChart, metadata: {name: db}, spec: {chart: db}}')
  t.equal((await checkManifests(at('k8s'), quick)).outcome, 'inconclusive')
  t.equal((await checkManifests(at('k8s'), { ...quick, exclude: ['db'] })).outcome, 'passed')
})
