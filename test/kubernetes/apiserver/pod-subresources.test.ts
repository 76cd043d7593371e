/** pods/ephemeralcontainers, pods/binding, pods/resize and certificatesigningrequests/approval: what each changes and rejects. */
import t from 'tap'
import { derOfPem, pemOfDer } from '../../../src/base/pki/der.js'
import { verifySignature } from '../../../src/base/pki/drivers/signatures.js'
import { validateCertificateSigningRequestStatusUpdate } from '../../../src/kubernetes/api/validation/certificates/certificate-signing-request.js'
import { createRequest } from '../../support/certificate-request.js'
import { createResourceHarness, type Loose, patchHeaders, type ResourceHarness } from '../../support/resource-harness.js'

const pods = '/api/v1/namespaces/default/pods'
const resources = (cpu: string, memory = '64Mi') => ({ requests: { cpu, memory }, limits: { cpu: '2', memory: '128Mi' } })

async function harnessWithPod(spec: object = {}): Promise<ResourceHarness> {
  const harness = await createResourceHarness()
  await harness.must(201, 'POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
  await harness.must(201, 'POST', pods, {
    metadata: { name: 'p' },
    spec: { containers: ['a', 'b'].map((name) => ({ name, image: 'i', resources: resources('1') })), ...spec },
  })
  return harness
}

t.test('ephemeral containers are validated, and cannot be changed or removed', async (t) => {
  const harness = await harnessWithPod()
  const add = (code: number, container: object): Promise<Loose> =>
    harness.must(code, 'PATCH', `${pods}/p/ephemeralcontainers`, { spec: { ephemeralContainers: [container] } }, patchHeaders('strategic'))
  const refused = await add(422, { name: 'debug', image: 'i', ports: [{ containerPort: 80 }] })
  t.match(refused.message, /spec\.ephemeralContainers\[0\]\.ports: Forbidden: cannot be set for an Ephemeral Container/)
  const added = await add(200, { name: 'debug', image: 'i' })
  t.match(added.spec.ephemeralContainers, [{ name: 'debug', imagePullPolicy: 'Always' }])
  const labelled = { ...added, metadata: { ...added.metadata, labels: { a: 'b' } } }
  t.equal((await harness.must(200, 'PUT', `${pods}/p/ephemeralcontainers?dryRun=All`, labelled)).metadata.labels, undefined)
  const changed = await add(422, { name: 'debug', image: 'j' })
  t.equal(
    changed.message,
    'Pod "p" is invalid: spec.ephemeralContainers: Forbidden: existing ephemeral containers "debug" may not be changed\n' +
      '@@ -1,6 +1,6 @@\n {\n  "Name": "debug",\n- "Image": "i",\n+ "Image": "j",\n  "Command": null,\n  "Args": null,\n  "WorkingDir": "",\n',
  )
  const gone = { ...added, spec: { ...added.spec, ephemeralContainers: [] } }
  t.match((await harness.must(422, 'PUT', `${pods}/p/ephemeralcontainers`, gone)).message, /"debug" may not be removed/)
})

t.test('a binding checks its name and preconditions', async (t) => {
  const harness = await harnessWithPod()
  const { uid } = (await harness.must(200, 'GET', `${pods}/p`)).metadata
  const bind = (metadata: object) => harness.ask('POST', `${pods}/p/binding`, { metadata, target: { name: 'n' } })
  t.match(await bind({}), { code: 400, body: { message: 'name in URL does not match name in Binding object' } })
  const other = { uid: '00000000-0000-0000-0000-000000000000' }
  for (const meant of [other, { resourceVersion: '1' }])
    t.match(await bind({ name: 'p', ...meant }), {
      code: 409,
      body: { message: /^Operation cannot be fulfilled on pods "p": StorageError: .*Precondition failed/ },
    })
  await harness.must(200, 'PATCH', `${pods}/p/status`, { status: { nominatedNodeName: 'm' } }, patchHeaders('merge'))
  t.match(await bind({ name: 'p', uid }), { code: 201 })
  const bound = await harness.must(200, 'GET', `${pods}/p`)
  t.match([bound.spec.nodeName, bound.status.nominatedNodeName], ['n', undefined], 'binding clears nominatedNodeName')
  t.match(await harness.ask('POST', '/api/v1/namespaces/default/bindings', { metadata: {}, target: { name: 'n' } }), { code: 400 })
})

t.test("a resize must fit the Pod's node", async (t) => {
  const harness = await harnessWithPod({ nodeName: 'n' })
  const grow = (cpu: string) =>
    harness.ask(
      'PATCH',
      `${pods}/p/resize`,
      { spec: { containers: [{ name: 'a', resources: { requests: { cpu } } }] } },
      patchHeaders('strategic'),
    )
  t.match(await grow('1500m'), { code: 403, body: { message: 'pods "p" is forbidden: node "n" not found' } })
  await harness.must(201, 'POST', '/api/v1/nodes', { metadata: { name: 'n' }, status: { allocatable: { cpu: '2500m', memory: '1Gi' } } })
  t.match(await grow('2'), {
    code: 403,
    body: {
      message: `pods "p" is forbidden: node didn't have enough allocatable resources: cpu, requested: 3000, allocatable: 2500`,
      details: { causes: [{ reason: 'NodeCapacity' }] },
    },
  })
  t.match(await grow('1500m'), { code: 200 })
})

t.test('resize changes only resources, within the validation rules', async (t) => {
  const harness = await harnessWithPod()
  const resize = (code: number, change: (pod: Loose) => void): Promise<Loose> =>
    harness.must(200, 'GET', `${pods}/p`).then((pod) => {
      change(pod)
      return harness.must(code, 'PUT', `${pods}/p/resize`, pod)
    })
  const resized = await resize(200, ({ spec }) => {
    spec.containers[0].resources = resources('1500m')
    spec.containers[0].image = 'other'
    spec.hostname = 'h'
  })
  t.match(resized, {
    metadata: { generation: 2 },
    spec: { containers: [{ image: 'i', resources: { requests: { cpu: '1500m' } } }, Object] },
  })
  t.notOk(resized.spec.hostname, 'other fields are ignored')
  const message = async (change: (pod: Loose) => void): Promise<string> => (await resize(422, change)).message
  t.equal(
    await message(({ spec }) => spec.containers.reverse()),
    'Pod "p" is invalid: [spec.containers[0].name: Forbidden: containers may not be renamed or reordered on resize, spec.containers[1].name: Forbidden: containers may not be renamed or reordered on resize]',
  )
  t.equal(
    await message(({ spec }) => spec.containers.pop()),
    'Pod "p" is invalid: spec.containers: Forbidden: containers may not be added or removed on resize',
  )
  t.equal(
    await message(({ spec }) => {
      for (const container of spec.containers) container.resources = { ...resources('2', '128Mi') }
    }),
    'Pod "p" is invalid: spec: Invalid value: "Burstable": Pod QOS Class may not change as a result of resizing',
  )
  t.match(
    await message(({ spec }) => {
      delete spec.containers[0].resources.limits.cpu
    }),
    /spec\.containers\[0\]\.resources\.limits: Forbidden: resource limits cannot be removed/,
  )
  t.equal(
    await message(({ spec }) => {
      spec.containers[0].resources.requests['ephemeral-storage'] = '1Gi'
    }),
    'Pod "p" is invalid: spec: Forbidden: only cpu and memory resources are mutable',
  )
  t.match(
    await message(({ spec }) => {
      spec.containers[0].resources.requests.cpu = '3'
    }),
    /must be less than or equal to cpu limit of 2/,
  )
})

t.test('an approval cannot be removed or combined with a denial', async (t) => {
  const harness = await createResourceHarness()
  const csrs = '/apis/certificates.k8s.io/v1/certificatesigningrequests'
  const { request } = await createRequest('CN=a')
  await harness.must(201, 'POST', csrs, {
    metadata: { name: 'c' },
    spec: { request, signerName: 'example.com/a', usages: ['client auth'] },
  })
  const approve = async (code: number, ...conditions: object[]): Promise<Loose> => {
    const csr = await harness.must(200, 'GET', `${csrs}/c`)
    return harness.must(code, 'PUT', `${csrs}/c/approval`, { ...csr, status: { conditions } })
  }
  const condition = { type: 'Approved', status: 'True', reason: 'r' }
  const approved = await approve(200, condition)
  t.match(approved.status.conditions, [{ ...condition, lastUpdateTime: String }])
  t.match((await approve(422)).message, /status\.conditions: Forbidden: updates may not remove a condition of type "Approved"/)
  t.match(
    (await approve(422, condition, { type: 'Denied', status: 'True' })).message,
    /Approved and Denied conditions are mutually exclusive/,
  )
  t.match((await approve(422, { ...condition, status: 'False' })).message, /Unsupported value: "False": supported values: "True"/)
  const csr = await harness.must(200, 'GET', `${csrs}/c`)
  const [verdict] = csr.status.conditions
  const changed = { ...csr, status: { conditions: [{ ...verdict, reason: 'other' }] } }
  const [refused] = validateCertificateSigningRequestStatusUpdate(changed, csr)
  t.match(
    refused?.detail,
    /^Forbidden: updates may not modify a condition of type "Approved"\n@@ -2,7 \+2,7 @@\n[^+]*- {2}"Reason": "r",\n\+ {2}"Reason": "other",\n/,
  )
  const kept = await harness.must(200, 'PUT', `${csrs}/c/status`, changed)
  t.equal(kept.status.conditions[0].reason, 'r', '/status cannot change the approval condition')
})

t.test('a signing request needs a valid signature, and its certificate must parse', async (t) => {
  const harness = await createResourceHarness({ verify: verifySignature })
  const csrs = '/apis/certificates.k8s.io/v1/certificatesigningrequests'
  const der = derOfPem(atob((await createRequest('CN=a')).request), 'CERTIFICATE REQUEST')
  function create(code: number, bytes: Uint8Array): Promise<Loose> {
    const spec = { request: btoa(pemOfDer(bytes, 'CERTIFICATE REQUEST')), signerName: 'example.com/a', usages: ['client auth'] }
    return harness.must(code, 'POST', csrs, { metadata: { name: 'c' }, spec })
  }
  t.match((await create(422, der.subarray(0, -1))).message, 'data truncated')
  t.match((await create(422, der.with(-1, ~der.at(-1)))).message, 'ECDSA verification failure')
  const signed = { ...(await create(201, der)), status: { certificate: btoa(pemOfDer(der, 'CERTIFICATE')) } }
  t.match((await harness.must(422, 'PUT', `${csrs}/c/status`, signed)).message, /status\.certificate: .*x509/)
})
