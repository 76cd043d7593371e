/**
 * Lets simulated containers outlive their kubelet's thread. Each sandbox has a file, with one change on each line. The writes are
 * synchronous, so that the kubelet learns of no change that its successor would not find. Stopping the node or starting the cluster removes the files.
 */
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createSimulatedMachine, type MachineChange, restoreMachine, type SimulatedMachine } from '../simulated.js'

export function openMachine(folder: string): SimulatedMachine {
  const machine = createSimulatedMachine()
  let hasFolder = existsSync(folder)
  for (const name of hasFolder ? readdirSync(folder) : []) restoreMachine(machine, readChanges(`${folder}/${name}`))
  machine.record = (sandboxId, change) => {
    const path = `${folder}/${sandboxId}`
    if (change.type === 'sandbox-removed') return rmSync(path, { force: true })
    if (!hasFolder) mkdirSync(folder, { recursive: true, mode: 0o700 })
    hasFolder = true
    appendFileSync(path, `${JSON.stringify(change)}\n`)
  }
  return machine
}

function readChanges(path: string): MachineChange[] {
  const lines = readFileSync(path, 'utf8').split('\n').slice(0, -1)
  return lines.map((line) => JSON.parse(line))
}
