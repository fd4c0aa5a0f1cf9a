using System.Net;
using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests the fence for a MediatR handler that saves after a timeout behavior has stopped waiting for it.</summary>
[Tier.Unit]
public sealed class AbandonedHandlerTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    private readonly SlowCall _slowCall = new();

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Late_save_is_stored_under_the_lock_without_a_warning(bool isFenced, bool createsContext)
    {
        await SendUntilTimeoutAsync(isFenced, () => BuyAfterSlowCallAsync(createsContext));
        (await IsFreeAsync()).ShouldBeFalse();

        await _slowCall.CompleteAsync();

        await StockShouldBeAsync(99);
        await Eventually.BecomesTrueAsync(() => Locks.Held.Count == 0, "the lock is released");
        Log.Lines.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Late_save_is_rejected_if_a_newer_holder_has_written(bool isFenced, bool createsContext)
    {
        ILockLease newer = null!;
        await SendUntilTimeoutAsync(isFenced, () =>
        {
            newer = NewerLease;
            return BuyAfterSlowCallAsync(createsContext);
        });
        await BuyElsewhereAsync(newer);

        await Should.ThrowAsync<LockLostException>(_slowCall.CompleteAsync());

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Lock_is_held_until_both_the_abandoned_handler_and_the_transaction_of_its_sender_complete()
    {
        StartWithTimeout();
        await using var transaction = await Db.Database.BeginTransactionAsync();
        await Should.ThrowAsync<TimeoutException>(Scope.GetRequiredService<ISender>().Send(new Buy(Id, () => BuyAfterSlowCallAsync(createsContext: false))));

        await _slowCall.CompleteAsync();
        (await IsFreeAsync()).ShouldBeFalse();
        await transaction.CommitAsync();

        await Eventually.BecomesTrueAsync(() => Locks.Held.Count == 0, "the lock is released");
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Endpoint_holds_a_shared_lock_after_its_response_until_the_abandoned_handler_completes()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseTestServer();
        builder.AddRedisLocks();
        builder.Services.AddRouting().AddTestLocking().AddSingleton(_slowCall).AddScoped<ISender, Mediator>()
            .AddSingleton(typeof(IPipelineBehavior<,>), typeof(TimeLimit<,>))
            .AddSingleton<IRequestHandler<SharingBuy>, Handler>();
        await using var app = builder.Build();
        app.MapPost("/buy", SendAsync).RequireLock("product:7");
        await app.StartAsync();
        var locks = app.Services.GetRequiredService<TestLocks>();
        using var http = app.GetTestClient();

        using var first = await http.PostAsync("/buy", content: null).WithTestTimeout();
        using var retry = await http.PostAsync("/buy", content: null).WithTestTimeout();
        await _slowCall.CompleteAsync();

        first.StatusCode.ShouldBe(HttpStatusCode.OK);
        retry.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        await Eventually.BecomesTrueAsync(() => locks.Held.Count == 0, "the lock is released");

        async Task SendAsync(ISender sender) => await Should.ThrowAsync<TimeoutException>(sender.Send(new SharingBuy(7, _slowCall.RunAsync)));
    }

    private async Task SendUntilTimeoutAsync(bool isFenced, Func<Task> handler)
    {
        StartWithTimeout();
        IRequest request = isFenced ? new FencedBuy(Id, handler) : new Buy(Id, handler);
        await Should.ThrowAsync<TimeoutException>(Scope.GetRequiredService<ISender>().Send((object)request));
    }

    private void StartWithTimeout()
    {
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(Log)
            .AddSingleton<TimeProvider>(Time)
            .AddSingleton(_slowCall)
            .AddRedisLocks()
            .AddTestLocking()
            .AddDbContextFactory<ShopDb>(Database.Configure)
            .AddFence<ShopDb>()
            .AddScoped<ISender, Mediator>()
            .AddSingleton(typeof(IPipelineBehavior<,>), typeof(TimeLimit<,>))
            .AddSingleton<IRequestHandler<Buy>, Handler>()
            .AddSingleton<IRequestHandler<FencedBuy>, Handler>();
        Scope = CreateScope(services);
    }

    private async Task BuyAfterSlowCallAsync(bool createsContext)
    {
        var db = createsContext ? NewContext() : Db;
        var stock = await db.Products.Where(product => product.Id == Id).Select(product => product.Stock).SingleAsync();
        await _slowCall.RunAsync();
        db.Update(new Product { Id = Id, Stock = stock - 1 });
        await db.SaveChangesAsync();
    }

    [Locked("product:{Id}")]
    private sealed record Buy(int Id, Func<Task> Work) : IRequest;

    [Locked("product:{Id}"), Fenced<ShopDb>]
    private sealed record FencedBuy(int Id, Func<Task> Work) : IRequest;

    [Locked("product:{Id}", ShareHeld = true)]
    private sealed record SharingBuy(int Id, Func<Task> Work) : IRequest;

    private sealed class Handler : IRequestHandler<Buy>, IRequestHandler<FencedBuy>, IRequestHandler<SharingBuy>
    {
        public Task Handle(SharingBuy request, CancellationToken cancellationToken) => request.Work();

        public Task Handle(Buy request, CancellationToken cancellationToken) => request.Work();

        public Task Handle(FencedBuy request, CancellationToken cancellationToken) => request.Work();
    }

    /// <summary>Represents a call to another system, which lasts until the test completes it.</summary>
    private sealed class SlowCall
    {
        private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Started => _started.Task;

        public Task? HandlerTask { get; set; }

        public Task RunAsync()
        {
            _started.SetResult();
            return _completed.Task;
        }

        /// <summary>Completes the call, and waits for its handler.</summary>
        public Task CompleteAsync()
        {
            _completed.SetResult();
            return HandlerTask!.WithTestTimeout();
        }
    }

    private sealed class TimeLimit<TRequest, TResponse>(SlowCall slowCall) : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
        {
            slowCall.HandlerTask = next(cancellationToken);
            await slowCall.Started.WithTestTimeout();
            throw new TimeoutException();
        }
    }
}
