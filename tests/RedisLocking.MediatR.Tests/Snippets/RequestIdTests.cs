using System.Collections.Concurrent;
using MediatR;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Snippets;

/// <summary>Runs the request ID wrapper of docs/web/mediatr-details.md around a command that has no lock.</summary>
[Tier.Unit]
public sealed class RequestIdTests : IAsyncDisposable
{
    private readonly TestApp _app = new();
    private readonly ConcurrentBag<Guid> _completedIds = [];
    private readonly ConcurrentQueue<string> _orders = [];

    public RequestIdTests() => _app.Handle<Identified<CreateOrder, bool>, bool>(HandleWrapperAsync).Handle<CreateOrder, bool>(CreateOrderAsync);

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Concurrent_and_later_duplicates_create_one_order_and_do_not_block_another_ID()
    {
        var id = Guid.NewGuid();

        await SendAsync(id, "ada", async () =>
        {
            await Should.ThrowAsync<LockConflictException>(SeparateAsyncFlow.RunAsync(() => SendAsync(id, "concurrent duplicate")));
            await SeparateAsyncFlow.RunAsync(() => SendAsync(Guid.NewGuid(), "bob"));
        });
        await SendAsync(id, "later duplicate");

        _orders.ShouldBe(["bob", "ada"]);
    }

    [Fact]
    public async Task Retry_after_a_failure_creates_the_order()
    {
        var id = Guid.NewGuid();
        await Should.ThrowAsync<IOException>(SendAsync(id, "ada", () => throw new IOException()));

        await SendAsync(id, "ada");

        _orders.ShouldBe(["ada"]);
    }

    private Task<bool> SendAsync(Guid id, string buyer, Func<Task>? beforeSave = null) =>
        _app.Sender.Send(new Identified<CreateOrder, bool>(new CreateOrder(buyer, beforeSave ?? (() => Task.CompletedTask)), id));

    private async Task<bool> HandleWrapperAsync(Identified<CreateOrder, bool> request, CancellationToken cancellationToken)
    {
        if (_completedIds.Contains(request.Id))
            return true;

        var result = await _app.Sender.Send(request.Command, cancellationToken);
        _completedIds.Add(request.Id);
        return result;
    }

    private async Task<bool> CreateOrderAsync(CreateOrder order, CancellationToken cancellationToken)
    {
        await order.BeforeSave();
        _orders.Enqueue(order.Buyer);
        return true;
    }

    #region mediatr-wrapper
    [Locked("request:{Id}", Inner = nameof(Command))]
    public sealed record Identified<TCommand, TResult>(TCommand Command, Guid Id) : IRequest<TResult>;
    #endregion

    private sealed record CreateOrder(string Buyer, Func<Task> BeforeSave) : IRequest<bool>;
}
