/** The manifests that the playground offers, each with something to try. */

export interface Example {
  readonly title: string
  readonly suggestion: string
  readonly yaml: string
}

const deployment = (name: string, replicas: number, container = ''): string => `apiVersion: apps/v1
kind: Deployment
metadata:
  name: ${name}
spec:
  replicas: ${replicas}
  selector:
    matchLabels: {app: ${name}}
  template:
    metadata:
      labels: {app: ${name}}
    spec:
      containers:
      - name: ${name}
        image: nginx:1.27
${container}`

export const examples: readonly [Example, ...Example[]] = [
  {
    title: 'Deployment',
    suggestion: 'Apply it, then change the image and apply again. Select a pod to see why it exists.',
    yaml: deployment('web', 3),
  },
  {
    title: 'Service',
    suggestion: 'The EndpointSlice lists the ready pods. Delete a pod and step through what follows.',
    yaml: `apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: {app: web}
  ports:
  - port: 80
---
${deployment('web', 3)}`,
  },
  {
    title: 'StatefulSet',
    suggestion: 'Its pods start in order and keep their names. Stop a kubelet and play at 60×: its pod is not replaced.',
    yaml: deployment('db', 3).replace('Deployment', 'StatefulSet').replace('nginx:1.27', 'postgres:17'),
  },
  {
    title: 'Unschedulable',
    suggestion: 'Each node has 8 CPUs, so the fourth pod waits. Select it and read its events.',
    yaml: deployment('big', 4, '        resources:\n          requests: {cpu: 5}\n'),
  },
  {
    title: 'Crash loop',
    suggestion: 'The container fails after 2 s, and the kubelet waits longer before each restart. Play at 10×.',
    yaml: `apiVersion: v1
kind: Pod
metadata:
  name: flaky
spec:
  containers:
  - name: flaky
    image: busybox
    command:
    - sh
    - -c
    - sleep 2; exit 1
`,
  },
  {
    title: 'CronJob',
    suggestion: 'It starts a Job every minute. Play at 60×, and ask why one of the pods exists.',
    yaml: `apiVersion: batch/v1
kind: CronJob
metadata:
  name: report
spec:
  schedule: "* * * * *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
          - name: report
            image: busybox
            command: [sleep, "20"]
`,
  },
]

/** For the check of manifests. Each has one mistake, which its suggestion repairs. */
export const checkExamples: readonly [Example, ...Example[]] = [
  {
    title: 'A drain that never ends',
    suggestion: 'The budget allows no pod to be evicted. Check it, then set minAvailable to 2 and check again.',
    yaml: `apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: web
spec:
  minAvailable: 3
  selector:
    matchLabels: {app: web}
---
${deployment('web', 3)}`,
  },
  {
    title: 'A rollout that never ends',
    suggestion: 'Each of the three nodes takes one pod, so a fourth has no place. Check it, then set maxUnavailable to 1 and check again.',
    yaml: `${deployment('web', 3)}      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {app: web}
  strategy:
    rollingUpdate:
      maxUnavailable: 0
`,
  },
]
