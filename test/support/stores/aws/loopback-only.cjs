// Loaded into processes that believe that they talk to AWS. If one ignores its proxy, it still reaches no other host.
const dns = require("node:dns");

const { lookup } = dns;
dns.lookup = (host, ...rest) => {
  if (host === "localhost" || host === "127.0.0.1") return lookup(host, ...rest);
  process.nextTick(
    rest.at(-1),
    Object.assign(new Error(`${host} is not on loopback`), { code: "ENOTFOUND" }),
  );
};
