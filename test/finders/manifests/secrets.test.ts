/** When an error from the API server or Helm quotes a Secret's value, every output of the manifest check must mask that value. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { deployment, needs } from './samples.js'

t.setTimeout(300_000)
const password = 'Tr0ut-Ladder-91'
const main = resolve(import.meta.dirname, '../../../src/cli/main.js')
/** The label is invalid, so the API server quotes it. */
const manifestsWith = (value) => `${deployment}---
{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {url: "db://app:${value}@host"}}
---
{apiVersion: v1, kind: Service, metadata: {name: db, labels: {login: "app:${value}"}}, spec: {ports: [{port: 80}]}}
`
const chartWith = (template) => ({ 'Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 1.0.0', templates: { 'all.yaml': template } })

/** Runs the check, and returns the text of stdout, stderr and each report file, by name. */
function check(t, files, ...flags) {
  const cwd = t.testdir(files)
  const args = [main, 'check', ...flags, ...'--seeds 1 --steps validate --report report.html --junit junit.xml'.split(' ')]
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' })
  const reports = ['report.html', 'junit.xml'].filter((name) => existsSync(join(cwd, name)))
  return { stdout, stderr, ...Object.fromEntries(reports.map((name) => [name, readFileSync(join(cwd, name), 'utf8')])) }
}

/** Asserts that the outputs named in `quoting` show the mask in place of the value, and that no output contains `hidden`. */
function isMaskedIn(t, outputs, quoting, hidden = password) {
  for (const name of quoting) t.match(outputs[name], /app:(<|&lt;|&#60;)secret/, `${name} has the mark`)
  for (const [name, text] of Object.entries(outputs)) t.notMatch(text, hidden, `${name} lacks the value`)
}
const everyFormat = ['stdout', 'report.html', 'junit.xml']

t.test('a password from plain manifests is masked in every output', async (t) => {
  isMaskedIn(t, check(t, { 'app.yaml': manifestsWith(password) }, 'app.yaml'), everyFormat)
})

t.test('a password from --set is masked, also in the replay command', needs('helm'), async (t) => {
  const chart = chartWith(manifestsWith('{{ .Values.login }}'))
  isMaskedIn(t, check(t, { chart }, '--chart', 'chart', '--set', `login=${password}`, '--json'), everyFormat)
})

t.test('a password that the chart generates at each rendering is masked', needs('helm'), async (t) => {
  const chart = chartWith(`{{- $value := printf "made-%s" (randAlpha 12 | lower) }}\n${manifestsWith('{{ $value }}')}`)
  isMaskedIn(t, check(t, { chart }, '--chart', 'chart'), everyFormat, /made-[a-z]{12}/)
})

t.test('a password in the error of a chart that cannot be rendered is masked', needs('helm'), async (t) => {
  const chart = chartWith('{{ fail (printf "cannot log in as app:%s" .Values.db.password) }}')
  isMaskedIn(t, check(t, { chart }, '--chart', 'chart', '--set', 'db.password=trout-ladder'), ['stderr'], 'trout-ladder')
})
