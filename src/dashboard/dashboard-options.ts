import type { ApiClient } from '../client/api-client.ts';
import type { ClientConfig } from '../client/credentials.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import type { probeTcp } from '../wire/tcp-probe.ts';
import type { DayRecord } from './history/day-record.ts';
import type { OidcProvider } from './server/oidc.ts';

/** The page's certificate. */
export interface PageCertificate {
  /** Certificate and key. */
  readonly pem: string;
  /** The home's authority, if it signed. */
  readonly authorityPem?: string;
}

export interface DashboardOptions {
  /** Has the role `bramble:page`, and may read and write the passes. */
  readonly client: ApiClient;
  /** The API server with the front proxy's certificate, by which the page acts for its users. */
  readonly frontProxy: ClientConfig;
  readonly nodeName: string;
  readonly bindAddress: string;
  /** Always served. */
  readonly port: number;
  /** Served unless a pod in this board's own network has them. Port `http` only leads to `https`. */
  readonly usualPorts?: { readonly https: number; readonly http: number };
  /** Called for each connection. */
  readonly certificate: () => Promise<PageCertificate>;
  /** The output of `scripts/build-page.ts`. */
  readonly assetFolder: string;
  readonly oidc?: (() => Promise<OidcProvider>) | undefined;
  readonly record: DayRecord;
  readonly clock: Clock;
  readonly log: Log;
  readonly probe?: typeof probeTcp;
}
