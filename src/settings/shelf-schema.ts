/**
 * What may stand in bramble.yaml, as a JSON Schema: editors complete and check by it (`bramble inventory --schema`), and so
 * does shelf-file.ts. `x-expected` is how messages name what a pattern wants.
 */
export interface Schema {
  readonly type: 'string' | 'object' | 'array';
  readonly description?: string;
  readonly default?: string;
  readonly pattern?: string;
  readonly 'x-expected'?: string;
  readonly enum?: readonly string[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly propertyNames?: Schema;
  /** The schema of values under names that `properties` does not have; false: there are no others. */
  readonly additionalProperties?: Schema | false;
  readonly items?: Schema;
  /** Its value is in no message. */
  readonly writeOnly?: true;
}

const NAME = '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$';
const NUMBER = '(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])';
const IPV4 = `(${NUMBER}\\.){3}${NUMBER}`;

const address = (description: string): Schema => ({
  type: 'string',
  description,
  pattern: `^${IPV4}$`,
  'x-expected': 'an IPv4 address such as 192.168.1.50',
});

const prefix = (description: string, more: Partial<Schema> = {}): Schema => ({
  type: 'string',
  description,
  pattern: `^${IPV4}/([12]?[0-9]|3[0-2])$`,
  'x-expected': 'a network such as 192.168.1.0/24',
  ...more,
});

const name = (description: string, more: Partial<Schema> = {}): Schema => ({
  type: 'string',
  description,
  pattern: NAME,
  'x-expected': 'a name of lower-case letters, digits and "-"',
  ...more,
});

const text = (description: string, more: Partial<Schema> = {}): Schema => ({ type: 'string', description, ...more });

const TAINT: Schema = {
  type: 'object',
  required: ['key', 'effect'],
  properties: {
    key: text('Name of the taint.'),
    value: text('Its value.'),
    effect: text('What it does to pods that do not tolerate it.', {
      enum: ['NoSchedule', 'PreferNoSchedule', 'NoExecute'],
    }),
  },
  additionalProperties: false,
};

const BOARD: Schema = {
  type: 'object',
  description: 'One board, under the name that it has in the cluster.',
  required: ['role'],
  properties: {
    role: text('control: keeps the cluster (1, 3 or 5 boards). worker: runs pods.', { enum: ['control', 'worker'] }),
    address: address('Its address, as your router gives it. Without one it is looked for as NAME.local.'),
    interface: text('The interface to use, where it is not that of the default route, as eth0.'),
    labels: {
      type: 'object',
      description: 'Labels of its Node, for nodeSelector.',
      additionalProperties: { type: 'string' },
    },
    taints: {
      type: 'array',
      description: 'Taints of its Node. Control boards keep ordinary pods away unless this is [].',
      items: TAINT,
    },
  },
  additionalProperties: false,
};

export const SHELF_SCHEMA: Schema = {
  type: 'object',
  description: 'A shelf of boards that are one Kubernetes cluster.',
  required: ['boards'],
  properties: {
    boards: {
      type: 'object',
      description: 'The boards by name. The first control board founds the cluster.',
      propertyNames: name('Name of a board.'),
      additionalProperties: BOARD,
    },
    api: address('A free address for the Kubernetes API, outside the range that your router gives out.'),
    loadBalancer: text('Free addresses for Services that your home is to reach, as 192.168.1.200-192.168.1.219.'),
    network: prefix("Your home's network: addresses outside it are then reported."),
    user: name('Who logs in to the boards.', { default: 'pi' }),
    sshKeys: {
      type: 'array',
      description: 'Public keys of those who may log in, for the images of cards.',
      items: text('A line of ~/.ssh/id_ed25519.pub.', {
        pattern: '^(ssh|ecdsa|sk)-[-a-z0-9@.]+ [A-Za-z0-9+/=]+( .*)?$',
        'x-expected': 'a public key such as "ssh-ed25519 AAAA... you@laptop"',
      }),
    },
    timezone: text('Time zone of the boards, for the images of cards, as Europe/Berlin.'),
    wifi: {
      type: 'object',
      description: 'Your Wi-Fi, for the images of cards; boards with a cable need none.',
      required: ['name', 'password', 'country'],
      properties: {
        name: text('Its name (SSID).'),
        password: text('Its password.', {
          pattern: '^[ -~]{8,63}$',
          'x-expected': 'of 8 to 63 characters',
          writeOnly: true,
        }),
        country: text('Where you are, as DE: each country has channels of its own.', {
          pattern: '^[A-Z]{2}$',
          'x-expected': 'two capital letters such as DE',
        }),
      },
      additionalProperties: false,
    },
    release: text('The release to copy to the boards (npm run release), relative to this file.'),
    clusterName: name('Tells two clusters in one network apart.', { default: 'bramble' }),
    clusterCidr: prefix('Addresses of pods. They stay once the cluster is founded.', { default: '10.244.0.0/16' }),
    serviceCidr: prefix('Addresses of Services. They stay once the cluster is founded.', { default: '10.96.0.0/12' }),
  },
  additionalProperties: false,
};
