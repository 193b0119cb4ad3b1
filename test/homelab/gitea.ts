import type { Home } from './home.ts';

const SERVER = 'http://owner:only-a-test@gitea:3000';

/** Commits a file to the repository `owner/home` of the Gitea in that namespace, which is made if need be. @returns the commit */
export async function commit(home: Home, namespace: string, file: string, text: string): Promise<string> {
  const script = `set -e; cd "$(mktemp -d)"
    wget -qO /dev/null --header 'Content-Type: application/json' --post-data '{"name":"home"}' ${SERVER}/api/v1/user/repos || true
    git clone -q ${SERVER}/owner/home.git .
    echo ${Buffer.from(text).toString('base64')} | base64 -d >${file}
    git add .
    git -c user.name=owner -c user.email=owner@home.test commit -q --allow-empty -m ${file}
    git push -q origin HEAD:main
    git rev-parse HEAD`;
  const run = async (): Promise<string> => home.run(`exec deploy/gitea -c gitea -n ${namespace}`, script);
  return (await home.until(`${file} is committed`, run)).trim();
}
