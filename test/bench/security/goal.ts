/** Prints a figure beside its goal. A missed goal makes the process exit with 1. */
export function judge(figure: string, goal: string, isMet: boolean): void {
  console.log(`  ${figure}; goal ${goal}: ${isMet ? 'met' : 'MISSED'}`)
  if (!isMet) process.exitCode = 1
}
