/** The differences that Troupe is known to have. They are printed and count against the figures, but do not fail a run by themselves. */

/** By reason, the pattern of a difference's printed text. */
const known: Readonly<Record<string, RegExp>> = {
  "upstream sorts a custom resource's keys, and an error echoes them": /^update .*\n.*'Kind' is missing in .*\n +→ .*'Kind' is missing in /,
  'upstream panics': /^response: 500 the server closed the connection\n +→ 422/m,
  'upstream creates an object through its status': /→ 404 (services|validatingadmissionpolicies\S+) "NAME" not found$/,
  'upstream stores what it had filled in on reading': /\d\. \w+ (volume-claim|job|widget|config-map|secret).*\nwrote: true → false$/,
  'upstream compares a time before it drops the fraction':
    /07\.5\+01:00.*\n(wrote: true → false|\w+\.metadata\.managedFields|.*is immutable)/,
  'Troupe defaults an image volume that the gate drops': /^\w+\.metadata\.managedFields.*f:image\.f:pullPolicy: undefined → \{\}$/m,
  "Troupe does not name the type of a map's keys": /of type map\[v1\.\w+\]\S+\n +→ .*of type map\[string\]/,
  'upstream cannot apply to the scale of this custom resource': /^response: 500 .*convert CR to an invalid group\/version: autoscaling/m,
  "upstream cannot apply a field that another manager's version lacks":
    /^response: 500 failed to convert new object.*: field not declared in schema\n +→ 20[01] $/m,
  'upstream counts a generation for empty bytes that no client can see': /caBundle="".*\n\w+\.metadata\.generation: \d+ → \d+$/,
  'upstream makes up node ports in a dry run': /dryRun=All.*\nreturned\.spec\.healthCheckNodePort: -?\d+ → 30000$/,
  'upstream leaves a pending pod without a sandbox for good':
    /^- restartPolicy Never\n(.*\n)*\d\. kill the sandbox\nconditions\.PodReadyToStartContainers\.status: "False" → "True"/,
  'upstream starts an init container of a pod that has completed':
    /^- restartPolicy OnFailure\n(.*\n)*\d\. kill the sandbox\ncontainers\.\w+\.restartCount: (1 → 0|2 → 1|3 → 2)$/,
  'upstream applies a deadline to a rejected pod': /\nmessage: "Pod was active on the node .* → "Pod was rejected/,
}

export const knownReasonOf = (text: string): string | undefined => Object.keys(known).find((reason) => known[reason].test(text))
