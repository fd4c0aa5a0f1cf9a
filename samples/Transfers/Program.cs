using System.Globalization;
using System.Security.Cryptography;
using RedisLocking.Optimistic;
using Transfers.Accounts;
using Transfers.Orders;
using Transfers.Processes;

// Eight processes transfer money between 100 accounts. One is killed every 5 seconds, and the total is checked continuously.
//   dotnet run --project samples/Transfers -- localhost:6379 60     uses Redis for 60 seconds (default: 20)
//   dotnet run --project samples/Transfers                          uses 8 tasks in one process, in memory
const int Processes = 8;
var killEvery = TimeSpan.FromSeconds(5);
var time = TimeProvider.System;

if (args is [WorkerProcess.Verb, var server, var prefix, var seconds])
{
    await using var shared = new RedisVersionedStore(new RedisStoreOptions { ConnectionString = server, KeyPrefix = prefix });
    await new TransferWork(shared, $"process {Environment.ProcessId}")
        .RunAsync(TimeSpan.FromSeconds(double.Parse(seconds, CultureInfo.InvariantCulture)), time);
    return 0;
}

var duration = TimeSpan.FromSeconds(args.Length > 1 ? double.Parse(args[1], CultureInfo.InvariantCulture) : 20);
var keyPrefix = $"transfers-{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
await using var redis = args.Length > 0
    ? new RedisVersionedStore(new RedisStoreOptions { ConnectionString = args[0], KeyPrefix = keyPrefix, OperationDeadline = TimeSpan.FromSeconds(10) })
    : null;
IVersionedStore store = redis is null ? new InMemoryVersionedStore() : redis;

var bank = new Bank(store);
var accounts = TransferWork.AccountNames;
foreach (var account in accounts)
    await bank.OpenAsync(account, TransferWork.InitialBalance);
var initial = await bank.ReadAsync(accounts);
var expected = initial.Total;

using var workers = new WorkerPool(args.Length > 0 ? args[0] : "", keyPrefix, time);
var working = redis is not null
    ? workers.RunAsync(Processes, duration, killEvery)
    : Task.WhenAll(Enumerable.Range(0, Processes).Select(task => Task.Run(() => new TransferWork(store, $"task {task}").RunAsync(duration, time))));

var snapshots = 0;
var mismatches = 0;
while (!working.IsCompleted)
{
    var ledger = await bank.ReadAsync(accounts);
    if (ledger.Total != expected)
        mismatches++;
    snapshots++;
}

await working;
foreach (var account in accounts)
    await bank.FinishAsync(account);
var last = await bank.ReadAsync(accounts);
var lines = await new OrderStore(store).ReadAsync("audit");

Console.WriteLine($"Completed {last.Sent:N0} multi-step transfers, and about as many single-transaction transfers.");
Console.WriteLine($"Processes killed: {workers.KilledCount}.");
Console.WriteLine($"The total was {expected:N0} in {snapshots - mismatches:N0} of {snapshots:N0} snapshots, and is {last.Total:N0} now.");
Console.WriteLine($"All transfers arrived exactly once: {last.IsSettled}. The audit order has {lines.Count} lines.");
return mismatches == 0 && last.Total == expected && last.IsSettled ? 0 : 1;
