/** Repeats the tests of charts with Helm 3. */
import { delimiter } from 'node:path'
import t from 'tap'

const bin = process.env['TROUPE_HELM3_BIN']
if (bin) {
  process.env['PATH'] = `${bin}${delimiter}${process.env['PATH']}`
  await import('./helm.test.js')
  await import('./life-cycle.test.js')
  await import('./helm-launchers.test.js')
} else t.test('Helm 3', { skip: 'TROUPE_HELM3_BIN is not set: micromamba install -c conda-forge kubernetes-helm=3' })
