import { startEmbeddedServer } from '@millrace/server'
import { afterAll } from 'vitest'
import { stateCases } from '../state-cases.ts'

const server = await startEmbeddedServer()
afterAll(() => server.close())

stateCases(() => server.bootstrap)
