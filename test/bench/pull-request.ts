/** Times `troupe check --base` after a change to one of 50 Flux applications, against a repository that has only that application. */
import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import { helmRelease, kustomization, repository, write } from '../finders/manifests/gitops-samples.js'
import { budget, service, workload } from '../finders/manifests/objects.js'
import { median, report, reportRatio } from './report.js'

const bench = 'pull-request'
const main = resolve(import.meta.dirname, '../../src/cli/main.js')
const cleanUps = []

const objects = (name, image) => [workload(name, { replicas: 2, container: { image } }), service(name), budget(name)]

const layouts = {
  manifests: (name, image) => ({ [`apps/${name}/all.yaml`]: objects(name, image) }),
  chart: (name, image) => ({
    [`charts/${name}/Chart.yaml`]: `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n`,
    [`charts/${name}/templates/all.yaml`]: objects(name, '{{ .Values.image }}'),
    [`apps/${name}/release.yaml`]: helmRelease(name, { chart: `charts/${name}` }, { values: { image } }),
  }),
}

function changedRepository(layout, size) {
  const names = Array.from({ length: size }, (_, i) => `app-${i}`)
  const files = Object.fromEntries(names.flatMap((name) => Object.entries(layout(name, 'one'))))
  const root = repository(
    { teardown: (run) => cleanUps.push(run) },
    { ...files, 'flux/all.yaml': names.map((name) => kustomization(name, `apps/${name}`)) },
  )
  write(root, layout('app-0', 'two'))
  return root
}

function time(cwd, ...flags) {
  const start = performance.now()
  const { status, stdout } = spawnSync(process.execPath, [main, 'check', '.', ...flags], { cwd, encoding: 'utf8' })
  if (status !== 0) throw new Error(`The check did not pass: ${stdout}`)
  return performance.now() - start
}

for (const [name, layout] of Object.entries(layouts)) {
  const [one, fifty] = [1, 50].map((size) => changedRepository(layout, size))
  const runs = { alone: [], 'alone, with --base': [], 'one of 50, with --base': [] }
  for (let i = 0; i < 3; i++) {
    runs.alone.push(time(one))
    runs['alone, with --base'].push(time(one, '--base', 'HEAD'))
    runs['one of 50, with --base'].push(time(fifty, '--base', 'HEAD'))
  }
  for (const [what, samples] of Object.entries(runs)) report({ bench, what: `${name}: ${what}`, unit: 'ms' }, samples)
  for (const other of ['alone', 'alone, with --base'])
    reportRatio(bench, `${name}: one of 50 / ${other}`, median(runs['one of 50, with --base']) / median(runs[other]))
}
for (const cleanUp of cleanUps) cleanUp()
