using RedisLocking.Acquisition;
using RedisLocking.Mutexes;
using RedisLocking.Permits;
using RedisLocking.Simulation.Tests.World;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Simulation.Tests.Store;

/// <summary>
/// Runs the same random script calls on the simulated Redis and a real server, and compares their replies, messages, and keys after each call.
/// </summary>
[Tier.System]
public sealed class StoreTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    // The suffix of a lease ID specifies its type: none for a mutex, "sN" for a semaphore with N permits, "r" for a reader, and "w" for a writer.
    [Theory]
    [InlineData("")]
    [InlineData("s1")]
    [InlineData("s2")]
    [InlineData("r r w")]
    public async Task Simulated_store_behaves_like_Redis(string suffixes)
    {
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.Server.ConnectionString + ",asyncTimeout=30000,connectTimeout=30000");
        using var lua = new Interpreter();
        for (var seed = 1; seed <= 15; seed++)
        {
            await using var subscriber = await redis.Server.ConnectAsync();
            var pair = new StorePair(client.GetDatabase(), subscriber, lua, suffixes, seed);
            await pair.InitializeAsync();
            for (var call = 0; call < 150; call++)
                await pair.CallAndCompareAsync();
        }
    }

    private sealed class StorePair : IKeyspaceHost
    {
        // Repeated entries are chosen more often.
        private static readonly string[] Calls =
        [
            "acquire", "acquire", "join", "join", "join", "poll", "poll", "keep alive", "keep alive", "keep alive", "keep alive",
            "renew", "extend", "release", "release", "leave", "release with MinHold", "toggle subscription", "advance time", "advance time", "evict",
        ];

        private readonly RespConnection _subscriber;
        private readonly ScriptedLock _real;
        private readonly ScriptedLock _simulated;
        private readonly string[] _suffixes;
        private readonly Dice _dice;
        private readonly HashSet<string> _channels = [];
        private readonly List<string> _published = [];
        private readonly List<string> _ids = [];
        private readonly List<string> _trace;

        public StorePair(IDatabase database, RespConnection subscriber, Interpreter lua, string suffixes, int seed)
        {
            _subscriber = subscriber;
            _suffixes = suffixes.Split(' ');
            _dice = new Dice(seed);
            _trace = [$"seed {seed}"];
            var keyspace = new Keyspace(this);
            var prefix = $"kind{suffixes.Replace(' ', '-')}seed{seed}";
            LockScripts scripts = suffixes == "" ? MutexScripts.Default : PermitScripts.Default;
            _real = new((script, keys, words) => database.ScriptEvaluateAsync(script, [.. keys], [.. words]), scripts, prefix);
            _simulated = new((script, keys, words) => Task.FromResult(Client.ToResult(lua.Run(keyspace, script, keys, words))), scripts, prefix);
            _ = CreateId(); // The first call might need a known ID.
        }

        // Time must also advance here, because a holder's position in the set depends on the millisecond of its acquisition.
        public long Microseconds => (1_000_000_000L + _trace.Count) * 1000;

        public string Info => "";

        public bool IsSubscribed(string channel) => _channels.Contains(channel);

        public void Publish(string channel, string message)
        {
            if (IsSubscribed(channel))
                _published.Add(message);
        }

        public void OnChanged(string key, KeyEntry? entry)
        {
        }

        public Task InitializeAsync() => Task.WhenAll(_real.InitializeAsync(), _simulated.InitializeAsync());

        public async Task CallAndCompareAsync()
        {
            var call = _dice.OneOf<string>(Calls);
            var ttl = _dice.Between(1, 6) * ScriptedLock.Unit;
            var useVariant = _dice.Chance(0.3);
            var id = call is "acquire" or "join" ? CreateId() : await ChooseKnownIdAsync();
            _trace.Add($"{call} {id}, TTL {ttl}, {useVariant}");
            var trace = string.Join('\n', _trace);
            if (call == "toggle subscription")
            {
                await ToggleSubscriptionAsync(id);
                return;
            }

            (await _simulated.CallAsync(call, id, ttl, useVariant)).ShouldBe(await _real.CallAsync(call, id, ttl, useVariant), trace);
            _published.ShouldBe(await ReadMessagesAsync(), trace);
            _published.Clear();
            (await _simulated.GetHoldersAsync()).ShouldBe(await _real.GetHoldersAsync(), trace);
            (await _simulated.GetQueueEntriesAsync()).ShouldBe(await _real.GetQueueEntriesAsync(), trace);
            (await _simulated.GetLastTokenAsync()).ShouldBe(await _real.GetLastTokenAsync(), trace);
        }

        private async Task ToggleSubscriptionAsync(string id)
        {
            // The channel of a process is named after the random part of its lease IDs, which precedes the sequence number.
            var channel = _real.Channels + id.Split('/')[^2];
            var wasSubscribed = _channels.Remove(channel);
            if (!wasSubscribed)
                _channels.Add(channel);
            await _subscriber.SendAsync(wasSubscribed ? "UNSUBSCRIBE" : "SUBSCRIBE", channel);
        }

        /// <summary>Returns the messages that Redis has published since the last call. The reply to PING marks their end.</summary>
        private async Task<List<string>> ReadMessagesAsync()
        {
            List<string> messages = [];
            var reply = await _subscriber.SendAsync("PING");
            while (reply.Texts is ["message", _, var text])
            {
                messages.Add(text!);
                reply = await _subscriber.ReadAsync();
            }

            return messages;
        }

        private string CreateId()
        {
            var randomPart = _dice.OneOf("oaa", "obb", "occ", "ddd");
            var suffix = _dice.OneOf<string>(_suffixes);
            var id = $"v1/machine/1/{randomPart}/{_ids.Count}{suffix}";
            _ids.Add(id);
            return id;
        }

        // Usually returns a holder or a waiter, because most calls have no effect for any other ID.
        private async Task<string> ChooseKnownIdAsync()
        {
            var holders = await _simulated.GetHoldersAsync();
            var queued = await _simulated.GetQueueEntriesAsync();
            var weightedHolderIds = holders.SelectMany(holder => Enumerable.Repeat(holder.Id, 3));
            var firstWaiterIds = queued.Chunk(2).Take(4).Select(idAndScore => idAndScore[0]);
            return _dice.OneOf<string>([.. weightedHolderIds, .. firstWaiterIds, .. _ids.TakeLast(2)]);
        }
    }
}
