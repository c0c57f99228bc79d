/** What `millrace` exports of this package. Unlike index.ts, it doesn't load the server's code before a server starts. */
export { startCluster } from './cluster.ts'
export { startEmbeddedServer, startServer } from './embedded-server.ts'
export { StartupError } from './startup/startup-error.ts'
