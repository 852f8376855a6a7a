// Preloaded into a measured process. Prints its CPU time and its number of modules, without this one.
process.on("exit", () => {
  const { user, system } = process.cpuUsage();
  const modules = Object.keys(require.cache).length - 1;
  process.stderr.write(JSON.stringify({ cpuMs: (user + system) / 1000, modules }));
});
