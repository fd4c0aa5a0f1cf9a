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

    // Event 5 lists the requests of the other tests in this assembly.
    private IEnumerable<string> Warnings => _log.Where(line => !line.StartsWith("RedisLocking.MediatR Warning 5:", StringComparison.Ordinal));

    [Fact]
    public async Task Post_processor_added_after_AddLocking_runs_under_the_lock()
    {
        await using var app = CreateApp(configuration => configuration.AddOpenBehavior(typeof(RequestPostProcessorBehavior<,>)));
        app.Services.AddTransient<IRequestPostProcessor<Pay, Receipt>, CommitProcessor>();
        await app.StartAsync();

        (await app.Sender.Send(new Pay(1))).LockAtCommit.ShouldBe("order:1");

        Warnings.ShouldBeEmpty();
        await app.ShouldBeFreeAsync("order:1");
    }

    [Fact]
    public async Task Post_processor_outside_the_lock_causes_a_startup_warning()
    {
        await using var app = CreateApp(configuration => configuration.AddRequestPostProcessor<CommitProcessor>());
        await app.StartAsync();

        (await app.Sender.Send(new Pay(1))).LockAtCommit.ShouldBeNull();

        Warnings.ShouldHaveSingleItem().ShouldStartWith("RedisLocking.MediatR Warning 2: The locks of Pay are released before their post-processors run, ");
    }

    [Fact]
    public async Task Post_processor_of_an_unlocked_request_causes_no_warning()
    {
        await using var app = CreateApp(configuration => configuration.AddRequestPostProcessor<InspectProcessor>());

        await app.StartAsync();

        Warnings.ShouldBeEmpty();
    }

    private TestApp CreateApp(Action<MediatRServiceConfiguration> configure)
    {
        var app = new TestApp(configure, usesAddLocking: true);
        app.Services.AddSingleton<ILoggerFactory>(new ListLoggerFactory(_log));
        return app.Handle<Pay, Receipt>(_ => new Receipt()).Handle<Inspect, Receipt>(_ => new Receipt());
    }

    [Locked("order:{Id}")]
    private sealed record Pay(int Id) : IRequest<Receipt>;

    private sealed record Inspect : IRequest<Receipt>;

    private sealed class Receipt
    {
        public string? LockAtCommit { get; set; }
    }

    private sealed class CommitProcessor(ILockLeaseAccessor held) : IRequestPostProcessor<Pay, Receipt>
    {
        public Task Process(Pay request, Receipt response, CancellationToken cancellationToken)
        {
            response.LockAtCommit = held.Lease?.Name.Value;
            return Task.CompletedTask;
        }
    }

    private sealed class InspectProcessor : IRequestPostProcessor<Inspect, Receipt>
    {
        public Task Process(Inspect request, Receipt response, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
