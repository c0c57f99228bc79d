export type { Assignee, Assignment } from './assignment.ts'
export { assignRange } from './range.ts'
export { assignRoundRobin } from './round-robin.ts'
export { assignUniform } from './uniform/uniform.ts'
