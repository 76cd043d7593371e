/** Measures how long a command takes to refuse an input that exceeds a limit, including the start of its process. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { toYaml } from '../../src/kubernetes/api/codec/yaml-text.js'
import { report } from './report.js'

const troupe = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))
const printCpu = 'data:text/javascript,process.on("exit",()=>{const t=process.cpuUsage();console.log((t.user+t.system)/1e3)})'

/** About 1 kB of YAML. */
const object = (kind = 'ConfigMap') => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'NAME', labels: Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`label-${i}`, `value-${i}`])) },
})
const copies = (count: number, text: string) => Array.from({ length: count }, (_, i) => text.replace('NAME', `n${i}`))
const documents = (count: number, kind?: string) => copies(count, toYaml(object(kind))).join('---\n')
const items = (count: number, item: object) => copies(count, toYaml([item])).join('')
const jsonList = (count: number) => `{"apiVersion":"v1","items":[${copies(count, JSON.stringify(object()))}],"kind":"List"}`
const nested = (levels: number) => '['.repeat(levels) + ']'.repeat(levels)
const aliases = Array.from({ length: 9 }, (_, i) => `a${i + 1}: &a${i + 1} [${Array(10).fill(i ? `*a${i}` : 'x')}]\n`).join('')
const folder = (count: number) => Object.fromEntries(copies(count, toYaml(object())).map((text, i) => [`in/n${i}.yaml`, text]))
const chart = (text: string) => ({ 'in/Chart.yaml': 'apiVersion: v2\nname: a\nversion: 1.0.0', 'in/templates/a.yaml': text })
const workflow = (count: number) => `apiVersion: chaos-mesh.org/v1alpha1\nkind: Workflow\nmetadata: {name: a}
spec: {entry: all, templates: [{name: all, templateType: Parallel, children: [${copies(count, 'NAME')}]},
  ${copies(count, '{name: NAME, templateType: Suspend, deadline: 1s}')}]}`

const check = 'check in'
const tooMany = /objects, and the limit/

/** The description, the command, its error, and the text of the file `in` or several files. */
const cases = [
  ['5,001 objects', check, tooMany, () => documents(5_001)],
  ['60,000 objects with CRLF', check, tooMany, () => documents(60_000).replaceAll('\n', '\r\n')],
  ['60,000 objects on standard input', 'check -', tooMany, () => documents(60_000)],
  ['20,000 files', check, tooMany, () => folder(20_000)],
  ['a YAML List of 10,000', check, tooMany, () => `apiVersion: v1\nitems:\n${items(10_000, object())}kind: List`],
  ['a JSON List of 60 MiB', check, tooMany, () => jsonList(67_000)],
  ['an upgrade to 5,001 objects', `${check} --upgrade-to next`, tooMany, () => ({ in: documents(5_000), next: documents(5_001) })],
  [
    'a kustomization of 6,000 files',
    check,
    tooMany,
    () => ({ ...folder(6_000), 'in/kustomization.yaml': `resources: [${copies(6_000, 'NAME.yaml')}]` }),
  ],
  ['a chart of 4,000 pods', 'check --chart in', /pods, and the limit/, () => chart(documents(4_000, 'Pod'))],
  ['5,000 pods', check, /pods, and the limit/, () => documents(5_000, 'Pod')],
  ['5,000 nodes', check, /nodes, and the limit/, () => documents(5_000, 'Node')],
  ['a file of 65 MiB', check, /larger than 64 MiB/, () => '#'.repeat(65 * 2 ** 20)],
  ['3,000,100 tokens', check, /tokens/, () => '- a\n'.repeat(750_025)],
  ['40 MiB of tokens', check, /tokens/, () => `a: [${'1,'.repeat(20 * 2 ** 20)}]`],
  ['251 levels after 5 MB', check, /max depth/, () => `${documents(5_000)}---\n${nested(251)}`],
  ['1,001 levels after 60 MiB of JSON', check, /max depth/, () => `{"a":${jsonList(67_000)},"b":${nested(1_000)}}`],
  ['an alias bomb after 5 MB', check, /aliasing/, () => `${documents(5_000)}---\n${aliases}`],
  ['accepted findings of 15 MB', `${check} --accepted in`, /tokens/, () => items(500_000, { id: 'NAME', reason: 'known' })],
  ['a plan with 100,000 clients', 'chaos run in', /at most 8/, () => `clients:\n${items(100_000, { name: 'NAME', model: 'set' })}`],
  [
    'a step that applies 5,000 objects',
    'chaos run in',
    /from 1 to 1000/,
    () => ({ in: '{name: a, duration: 9s, steps: [{at: 1s, fault: {type: apply, manifests: all}}]}', all: documents(5_000) }),
  ],
  ['a Workflow of 50,000 nodes', 'chaos run in', /1000 nodes/, () => workflow(50_000)],
  ['a workload of 10,000 steps', 'hunt --workload in -- true', /1000 steps/, () => items(10_000, { apply: object() })],
  ['a sample of 60,000 objects', 'hunt --sample in -- true', /100 objects/, () => documents(60_000)],
  [
    'a kind file of 100,000 nodes',
    'up --config in',
    /2000 nodes/,
    () => `apiVersion: kind.x-k8s.io/v1alpha4\nkind: Cluster\nnodes:\n${items(100_000, { role: 'worker' })}`,
  ],
]

for (const [what, command, expected, make] of cases) {
  if (command.includes('--chart') && spawnSync('helm', ['version']).error) continue
  const cwd = mkdtempSync(join(tmpdir(), 'troupe-limits-'))
  try {
    const made = make()
    for (const [name, text] of Object.entries(typeof made === 'string' ? { in: made } : made)) {
      mkdirSync(dirname(join(cwd, name)), { recursive: true })
      writeFileSync(join(cwd, name), text)
    }
    const options = { cwd, input: command.endsWith('-') ? made : '', encoding: 'utf8', timeout: 120_000 }
    const startedAt = performance.now()
    const { stdout, stderr } = spawnSync(process.execPath, ['--import', printCpu, troupe, ...command.split(' ')], options)
    if (!expected.test(stderr)) throw new Error(`Expected ${expected} for ${what}, but got: ${stderr}`)
    report({ bench: 'limits', what: `${what}: time`, unit: 'ms' }, [performance.now() - startedAt])
    report({ bench: 'limits', what: `${what}: CPU time`, unit: 'ms' }, [Number(stdout.trim().split('\n').at(-1))])
  } finally {
    rmSync(cwd, { recursive: true })
  }
}
