export { closedDashboard, createDashboard } from './dashboard.ts'
export type { Dashboard, DashboardOptions } from './dashboard.ts'
export type { DashboardLogin } from './login/login-options.ts'
