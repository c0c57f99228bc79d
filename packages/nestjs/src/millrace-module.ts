/** Provides a `Producer` and a `MillraceTransport` to the whole application, and closes them. */
import { anything, callback, type OptionTable, required } from '@millrace/base'
import type { ClientOptions } from '@millrace/client'
import { checkOptions } from '@millrace/client'
import type { ConsumerOptions } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { ProducerOptions } from '@millrace/producer-client'
import type { DynamicModule, FactoryProvider, OnApplicationShutdown } from '@nestjs/common'
import { MillraceTransport } from './millrace-transport.ts'
import type { TransportOptions } from './millrace-transport.ts'
import { logError, nestLog } from './nest-log.ts'

/** Top-level options, such as `bootstrap`, `tls` and `sasl`, apply to both the producer and the consumer. */
export interface MillraceModuleOptions extends ClientOptions, Pick<TransportOptions, 'run'> {
  readonly producer?: Partial<ProducerOptions> | undefined
  /** The transport's consumer options, which must include `group`. Omit them if the application only produces. */
  readonly consumer?: Partial<ConsumerOptions> | undefined
}

/** Options of `MillraceModule.forRootAsync`. */
export interface MillraceModuleAsyncOptions
  extends
    Pick<DynamicModule, 'imports'>,
    Pick<FactoryProvider<MillraceModuleOptions>, 'inject' | 'useFactory'> {}

const ASYNC_OPTIONS = {
  imports: anything(),
  inject: anything(),
  useFactory: required(callback()),
} satisfies OptionTable<MillraceModuleAsyncOptions>

const OPTIONS = Symbol('MillraceModuleOptions')

class ModuleClients implements OnApplicationShutdown {
  readonly producer: Producer
  readonly transport: MillraceTransport

  constructor(producer: Producer, transport: MillraceTransport) {
    this.producer = producer
    this.transport = transport
    // If the transport fails, disconnect the producer so that the process can exit and be restarted. Later sends still work.
    transport.status.subscribe((state) => {
      if (state !== 'failed') return
      Producer.disconnect(producer).catch((error: unknown) =>
        logError('the producer has unsent records', error),
      )
    })
  }

  /** Closes the clients in NestJS's last shutdown hook, because handlers and earlier hooks may still produce. */
  async onApplicationShutdown(): Promise<void> {
    try {
      await this.transport.close()
    } finally {
      await this.producer.close()
    }
  }
}

/** A global module that provides a `Producer` and a `MillraceTransport`. Both connect on first use. */
// oxlint-disable-next-line typescript/no-extraneous-class -- a module of NestJS is a class
export class MillraceModule {
  /** Registers the module globally, with fixed options. */
  static forRoot(options: MillraceModuleOptions): DynamicModule {
    return MillraceModule.forRootAsync({ useFactory: () => options })
  }

  /** Like `forRoot`, with options from a factory that can inject providers. */
  static forRootAsync(options: MillraceModuleAsyncOptions): DynamicModule {
    checkOptions('forRootAsync', ASYNC_OPTIONS, options)
    const { imports = [], inject = [], useFactory } = options
    return {
      module: MillraceModule,
      global: true,
      imports,
      providers: [
        { provide: OPTIONS, inject, useFactory },
        { provide: ModuleClients, inject: [OPTIONS], useFactory: createClients },
        { provide: Producer, inject: [ModuleClients], useFactory: ({ producer }: ModuleClients) => producer },
        {
          provide: MillraceTransport,
          inject: [ModuleClients],
          useFactory: ({ transport }: ModuleClients) => transport,
        },
      ],
      exports: [Producer, MillraceTransport],
    }
  }
}

function createClients({ producer, consumer, run, ...shared }: MillraceModuleOptions): ModuleClients {
  return new ModuleClients(
    new Producer({ ...shared, log: shared.log ?? nestLog, ...producer }),
    new MillraceTransport({ ...shared, ...consumer, run }),
  )
}
