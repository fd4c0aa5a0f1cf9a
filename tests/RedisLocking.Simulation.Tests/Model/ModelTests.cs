using RedisLocking.Contention;
using RedisLocking.Leases;
using RedisLocking.Mutexes;
using RedisLocking.Permits;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Simulation.Tests.Model;

/// <summary>The models and the real scripts get the same random calls. Their answers, messages and keys must agree after each.</summary>
public sealed class ModelTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Theory]
    [InlineData(null, "")]
    [InlineData(1, "s1")]
    [InlineData(2, "s2")]
    [InlineData(1, "r r w")]
    public async Task The_model_does_what_the_scripts_do(int? permits, string suffixes)
    {
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.Server.ConnectionString + ",asyncTimeout=30000,connectTimeout=30000");
        for (var seed = 1; seed <= 15; seed++)
        {
            await using var subscriber = await redis.Server.ConnectAsync();
            var real = new RealLock(client.GetDatabase(), subscriber, permits is null ? MutexScripts.All : PermitScripts.All, $"kind{suffixes.Replace(' ', '-')}seed{seed}");
            await real.BeginAsync();
            var pair = new Pair(real, permits, suffixes.Split(' '), seed);
            for (var call = 0; call < 150; call++)
                await pair.CallAndCompareAsync();
        }
    }

    private sealed class Pair : IServer
    {
        private readonly RealLock _real;
        private readonly LockModel _model;
        private readonly int? _permits;
        private readonly string[] _suffixes;
        private readonly Dice _dice;
        private readonly HashSet<string> _listening = [];
        private readonly List<(string Id, long Token)> _told = [];
        private readonly List<string> _ids = [];
        private readonly List<string> _trace;

        public Pair(RealLock real, int? permits, string[] suffixes, int seed)
        {
            (_real, _permits, _suffixes, _dice, _trace) = (real, permits, suffixes, new Dice(seed), [$"seed {seed}"]);
            _model = permits is { } size ? new PermitModel(this, size) : new MutexModel(this);
            _model.LastToken = RealLock.FirstToken;
            NewId();
        }

        public long Microseconds { get; private set; }

        public long Claim => RealLock.Claim;

        public long QueueTtl => RealLock.QueueTtl;

        private string Trace => string.Join('\n', _trace);

        public string ProcessOf(string id) => id.Split('/')[^2];

        public bool IsHeard(string id) => _listening.Contains(ProcessOf(id));

        public void Tell(string id, long token)
        {
            if (IsHeard(id))
                _told.Add((id, token));
        }

        public bool SendsAlerts(string id) => id.Split('/')[^2][0] == 'o';

        public void Alert(string id)
        {
            if (IsHeard(id))
                _told.Add(($"alert {id}", 0));
        }

        public void AnnounceEnd(string id, long left)
        {
            if (IsHeard(id))
                _told.Add(($"ends {left} {id}", 0));
        }

        public string Released(string id) => LeaseIdText.Released(id);

        public void Echo(string id)
        {
            if (IsHeard(id))
                _told.Add(("echo", 0));
        }

        public async Task CallAndCompareAsync()
        {
            await CallAsync();
            var trace = Trace;
            (await _real.MessagesAsync()).ShouldBe(_told, trace);
            _told.Clear();
            (await _real.HoldersAsync()).ShouldBe(_model.Holders.Select(holder => (holder.Id, RealLock.Units(holder.Ends - (Microseconds / 1000)))), ignoreOrder: true, trace);
            (await _real.WaitersAsync()).ShouldBe(_model.Waiters, trace);
            (await _real.LastTokenAsync()).ShouldBe(_model.LastToken, trace);
        }

        private static AskReply Rounded(AskReply reply) => reply.Result == AskResult.Granted ? reply : reply with { Number = RealLock.Units(reply.Number) };

        private static StayReply? Rounded(StayReply? reply) =>
            reply is { } stays ? stays with { HolderLeft = TimeSpan.FromMilliseconds(RealLock.Units((long)stays.HolderLeft.TotalMilliseconds)) } : null;

        private async Task CallAsync()
        {
            var (ttl, tokens, either) = (_dice.Between(1, 6) * RealLock.Unit, _dice.Between(1, 3), _dice.Chance(0.3));
            var call = _dice.OneOf("acquire", "acquire", "join", "join", "join", "ask", "ask", "stay", "stay", "stay", "stay", "renew", "extend", "release", "release", "leave", "leave at", "listen", "pass", "pass", "evict");
            var id = call is "acquire" or "join" ? NewId() : KnownId();
            _trace.Add($"{call} {id}, TTL {RealLock.Units(ttl)}, {tokens} tokens, {either}");
            switch (call)
            {
                case "acquire":
                    var joins = _permits is not null && !either;
                    Compare(AskReply.From(await _real.AcquireAsync(id, ttl, tokens, joins)), AskReply.From(_model.Acquire(id, ttl, tokens, joins)));
                    break;
                case "join" or "ask":
                    Compare(await _real.AskAsync(id, ttl, tokens, call == "join", inFront: either), _model.Ask(id, ttl, tokens, call == "join", inFront: either));
                    break;
                case "stay":
                    id = _dice.OneOf<string>([.. _model.Waiters, id]);
                    Rounded(StayReply.From(await _real.StayAsync(id, echoes: either))).ShouldBe(Rounded(StayReply.From(_model.Stay(id, echoes: either))), Trace);
                    break;
                case "renew":
                    (await _real.RenewAsync(id, ttl)).ShouldBe(_model.Renew(id, ttl), Trace);
                    break;
                case "extend":
                    (await _real.ExtendAsync(id, ttl, tokens)).ShouldBe(_model.Extend(id, ttl, tokens), Trace);
                    break;
                case "release":
                    (await _real.ReleaseAsync(id)).ShouldBe(_model.Release(id), Trace);
                    break;
                case "leave":
                    (await _real.LeaveAsync(id)).ShouldBe(_model.Leave(id), Trace);
                    break;
                case "leave at":
                    var left = (tokens - 1) * RealLock.Unit;
                    (await _real.LeaveAtAsync(id, left)).ShouldBe(_model.LeaveAt(id, left), Trace);
                    break;
                case "listen":
                    var process = ProcessOf(id);
                    await _real.ListenAsync(process, listens: !_listening.Remove(process) && _listening.Add(process));
                    break;
                case "pass":
                    await _real.PassAsync(tokens * RealLock.Unit);
                    Microseconds += tokens * RealLock.Unit * 1000;
                    break;
                case "evict":
                    await _real.EvictAsync(queue: either);
                    (either ? _model.EvictQueue : (Action)_model.Evict)();
                    break;
            }
        }

        private void Compare(AskReply real, AskReply model) => Rounded(real).ShouldBe(Rounded(model), Trace);

        private string NewId()
        {
            _ids.Add($"v1/machine/1/{_dice.OneOf("oaa", "obb", "occ", "ddd")}/{_ids.Count}{_dice.OneOf<string>(_suffixes)}");
            return _ids[^1];
        }

        // Mostly a holder or a waiter, because a call for another id changes nothing.
        private string KnownId() =>
            _dice.OneOf<string>([.. _model.Holders.SelectMany(holder => Enumerable.Repeat(holder.Id, 3)), .. _model.Waiters.Take(3), .. _ids.TakeLast(2)]);
    }
}
