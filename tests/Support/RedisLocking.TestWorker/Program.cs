using System.Globalization;
using RedisLocking;
using RedisLocking.TestWorker;
using RedisLocking.TestWorker.Campaign;
using RedisLocking.TestWorker.Elections;
using RedisLocking.TestWorker.Jobs;
using RedisLocking.TestWorker.Migration;
using RedisLocking.TestWorker.Replies;
using RedisLocking.TestWorker.Starvation;
using StackExchange.Redis;

// Acquires locks on command, so that a test can pause or kill a lock holder in another process.
//   dotnet RedisLocking.TestWorker.dll HOST:PORT [POSTGRES]
//
// The worker reads one command per line, and exits when its standard input is closed:
//   acquire NAME WAIT_MS TTL_MS [KIND [TIMES]]
//   session TTL_MS (opens the session that the KIND "session" uses)
//   register USER fenced|unfenced
//   release
//   loop TARGET SEED TASKS LENGTH_MS HOLD_MS TTL_MS (see LockLoop.cs)
//   campaign NAME VALUE TTL_MS
//   elect NAME VALUE LIST TTL_MS
//   resign TOKEN
//   exit
//
// It writes one line per event: "ready", "opened", "granted TOKEN", "refused", "unavailable", "lost", or "released true|false".
// A registration writes "looked", waits for an input line, and then writes "registered", "found", or "stale".
// An election writes "leads TOKEN" and "resigned true|false".
//
// With "starved" as the second argument it blocks its thread pool while it holds locks: see Starvation/StarvedHolder.cs.
// With "replies" as the second argument it receives replies while its thread pool is blocked: see Replies/ReplyWorker.cs.
// With "migrate" as the second argument it acquires locks during a migration: see Migration/MigratingWorker.cs.
// With "job" as the second argument it runs a job each second: see Jobs/JobWorker.cs.
// With "deployed" as the second argument it hosts a cron job and a leader: see Jobs/DeployedApplication.cs.
// With "blocking" as the second argument it calls the adapters on every thread of its pool: see Migration/BlockingCallers.cs.
// With "campaign" as the second argument it runs as a fault campaign worker with different commands: see Campaign/CampaignOptions.cs.
if (args is [var redis, "campaign", .. var campaign])
{
    await CampaignWorker.RunAsync(CampaignOptions.Parse(redis, campaign));
    return;
}

if (args is [var shared, "migrate", var deployment])
{
    await MigratingWorker.RunAsync(shared, Enum.Parse<Deployment>(deployment));
    return;
}

if (args is [var old, "migrate", "starved", var expiry])
{
    await StarvedMigrant.RunAsync(old, ParseMilliseconds(expiry));
    return;
}

if (args is [var store, "job", var scheduler, var ahead, var first])
{
    var firstOccurrence = DateTimeOffset.FromUnixTimeSeconds(long.Parse(first, CultureInfo.InvariantCulture));
    await JobWorker.RunAsync(store, scheduler, ParseMilliseconds(ahead), firstOccurrence);
    return;
}

if (args is [var lockStore, "deployed", var jobClass])
{
    await DeployedApplication.RunAsync(lockStore, jobClass);
    return;
}

if (args is [var servers, "blocking", var setup])
{
    BlockingCallers.Run(servers, setup);
    return;
}

if (args is [var proxy, "replies"])
{
    ReplyWorker.Run(proxy);
    return;
}

if (args is [var server, "starved", var client, var leaseTtl, var blocked])
{
    await StarvedHolder.RunAsync(server, client, ParseMilliseconds(leaseTtl), ParseMilliseconds(blocked));
    return;
}

// On a busy machine, the first call of a new process can take much longer than the default deadline.
await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = args[0], OperationDeadline = TimeSpan.FromSeconds(30) });
await locks.Mutex("warm-up:" + Environment.ProcessId.ToString(CultureInfo.InvariantCulture)).RunAsync((_, _) => Task.CompletedTask);
var worker = new Worker(Console.Out);
Candidate? candidate = null;
worker.Write("ready");
ILockSession? session = null;

while (await Console.In.ReadLineAsync() is { } line)
{
    switch (line.Split(' '))
    {
        case ["acquire", var name, var wait, var ttl]:
            worker.Acquire(WorkerLocks.Create(locks, "mutex", name, ParseMilliseconds(ttl)), ParseMilliseconds(wait));
            break;
        case ["session", var ttl]:
            session = await locks.OpenSessionAsync(ParseMilliseconds(ttl));
            worker.Write("opened");
            break;
        case ["acquire", var name, var wait, _, "session"]:
            worker.Acquire(session!.Mutex(name), ParseMilliseconds(wait));
            break;
        case ["acquire", var name, var wait, var ttl, var kind, .. var times]:
            var repetitions = times is [var count] ? ParseInt32(count) : 1;
            for (var left = repetitions; left > 0; left--)
                worker.Acquire(WorkerLocks.Create(locks, kind, name, ParseMilliseconds(ttl)), ParseMilliseconds(wait));
            break;
        case ["loop", var target, var seed, var tasks, var length, var hold, var ttl]:
            var loop = new LockLoop(locks, worker.Write, ParseMilliseconds(hold), ParseMilliseconds(ttl));
            _ = loop.RunAsync(target, ParseInt32(seed), ParseInt32(tasks), ParseMilliseconds(length));
            break;
        case ["campaign", var name, var value, var ttl]:
            worker.Campaign(locks.Election(name, new LeaseOptions { Ttl = ParseMilliseconds(ttl) }), value);
            break;
        case ["elect", var name, var value, var list, var ttl]:
            var connection = await ConnectionMultiplexer.ConnectAsync(args[0] + ",abortConnect=false");
            candidate = new Candidate(locks, connection, worker.Write);
            _ = candidate.RunAsync(name, value, list, ParseMilliseconds(ttl));
            break;
        case ["resign", var token]:
            _ = candidate!.ResignAsync(FencingToken.Parse(token, CultureInfo.InvariantCulture));
            break;
        case ["register", var user, var mode]:
            var registration = new Registration(args[1], worker.Lease, PauseAfterLeaseCheck);
            var outcome = await registration.RunAsync(user, fenced: mode == "fenced");
            worker.Write(outcome);
            break;
        case ["release"]:
            await worker.ReleaseAsync();
            break;
        case ["exit"]:
            return;
        default:
            throw new InvalidOperationException($"'{line}' is not a valid command.");
    }
}

// Pause between the last lease check and the write, where a holder can't detect that it lost the lock.
void PauseAfterLeaseCheck()
{
    worker.Write("looked");
    Console.In.ReadLine();
}

static int ParseInt32(string text) => int.Parse(text, CultureInfo.InvariantCulture);

static TimeSpan ParseMilliseconds(string number) => TimeSpan.FromMilliseconds(ParseInt32(number));
