import t from 'tap'
import { oomScoreAdjust } from '../../../../src/kubernetes/node/kubelet/oom-score.js'

const requesting = (memory) => ({ resources: { requests: { memory } } })
const main = { name: 'main', ...requesting('200') }
const sidecar = { name: 'sidecar', restartPolicy: 'Always', ...requesting('100') }
const score = (container, spec) => oomScoreAdjust({ spec: { containers: [main], initContainers: [sidecar], ...spec } }, container, 1000)

t.equal(score(main), 800)
t.equal(score(sidecar), 800, 'a sidecar is as safe as the main container')
t.equal(score(main, requesting('500')), 700, 'containers share the rest of the pod-level request')
