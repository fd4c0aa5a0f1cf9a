using MediatR;
using MediatR.Pipeline;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RedisLocking.MediatR.Tests.Pipeline;

/// <summary>Tests post-processors, which might commit a unit of work. Either the lock is held until they complete, or startup logs a warning.</summary>
[Tier.Unit]
public sealed class PostProcessorTests
{
    private readonly List<string> _log = [];

    [Fact]
    public async Task Behind_the_locks_a_post_processor_runs_under_them()
    {
        await using var app = Create(configuration => configuration.AddOpenBehavior(typeof(RequestPostProcessorBehavior<,>)));
        app.Services.AddTransient<IRequestPostProcessor<Pay, Receipt>, Commit>();
        await app.StartAsync();

        (await app.Sender.Send(new Pay(1))).LockAtCommit.ShouldBe("order:1");

        _log.ShouldBeEmpty();
        await app.ShouldBeFreeAsync("order:1");
    }

    [Fact]
    public async Task Before_the_locks_it_runs_without_them_and_the_start_warns()
    {
        await using var app = Create(configuration => configuration.AddRequestPostProcessor<Commit>());
        await app.StartAsync();

        (await app.Sender.Send(new Pay(1))).LockAtCommit.ShouldBeNull();

        _log.ShouldHaveSingleItem().ShouldStartWith("RedisLocking.MediatR Warning 2: The locks of Pay are released before their post-processors run, ");
    }

    [Fact]
    public async Task Post_processors_of_requests_without_a_lock_are_no_reason_to_warn()
    {
        await using var app = Create(configuration => configuration.AddRequestPostProcessor<Count>());

        await app.StartAsync();

        _log.ShouldBeEmpty();
    }

    private TestApp Create(Action<MediatRServiceConfiguration> configure)
    {
        var app = new TestApp(configure);
        app.Services.AddSingleton<ILoggerFactory>(new ListedLogs(_log));
        return app.Handle<Pay, Receipt>(_ => new Receipt()).Handle<Look, Receipt>(_ => new Receipt());
    }

    [Locked("order:{Id}")]
    private sealed record Pay(int Id) : IRequest<Receipt>;

    private sealed record Look : IRequest<Receipt>;

    private sealed class Receipt
    {
        public string? LockAtCommit { get; set; }
    }

    private sealed class Commit(ILockLeaseAccessor held) : IRequestPostProcessor<Pay, Receipt>
    {
        public Task Process(Pay request, Receipt response, CancellationToken cancellationToken)
        {
            response.LockAtCommit = held.Lease?.Name.Value;
            return Task.CompletedTask;
        }
    }

    private sealed class Count : IRequestPostProcessor<Look, Receipt>
    {
        public Task Process(Look request, Receipt response, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
