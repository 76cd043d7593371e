/**
 * Questions for the manual's search, each with the pages that answer it. Their topics are headings in the documentation of kind (8), envtest
 * (5) and Chaos Mesh (7).
 */
export const questions: Readonly<Record<string, readonly string[]>> = {
  'how do I create a cluster': ['guides/clusters', 'guides/from-kind'],
  'deleting a cluster': ['guides/clusters', 'guides/from-kind'],
  'loading an image into my cluster': ['guides/images'],
  'cluster with multiple nodes': ['guides/clusters', 'reference/configuration'],
  'mapping ports to the host machine': ['guides/networking', 'guides/from-kind', 'guides/clusters'],
  'setting the Kubernetes version': ['reference/kubernetes-versions'],
  'enable feature gates in my cluster': ['reference/feature-gates'],
  'use an HTTP proxy': ['guides/images'],
  'install in an air-gapped environment without internet': ['guides/images', 'guides/envtest'],
  'writing integration tests for a controller': ['guides/envtest', 'guides/embed'],
  'pass flags to the API server': ['reference/flags', 'reference/envtest-flags'],
  'does garbage collection work in envtest': ['guides/envtest'],
  'run tests against an existing cluster': ['guides/envtest', 'guides/embed', 'reference/library/connected-cluster'],
  'simulate pod failures': ['guides/chaos', 'reference/faults', 'reference/pod-faults'],
  'simulate network delay and packet loss': ['guides/chaos', 'reference/faults', 'reference/pod-faults'],
  'stress CPU and memory': ['guides/chaos', 'reference/faults', 'reference/pod-faults'],
  'simulate file I/O faults': ['guides/chaos', 'reference/faults', 'reference/pod-faults'],
  'define the scope of a chaos experiment': ['reference/pod-faults', 'reference/chaos-mesh', 'guides/chaos'],
  'schedule chaos experiments': ['reference/chaos-mesh'],
  'run chaos tests in GitHub Actions': ['guides/chaos', 'guides/envtest'],
}
