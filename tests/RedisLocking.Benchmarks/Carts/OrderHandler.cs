using System.Diagnostics;
using MediatR;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Benchmarks.Participants;

namespace RedisLocking.Benchmarks.Carts;

[Locked("product:{ProductIds}", WaitMilliseconds = 60_000)]
internal sealed record LockedOrder(int[] ProductIds, Func<Task> Work) : IRequest<CartHold>;

internal sealed record PeerOrder(int[] ProductIds, Func<Task> Work) : IRequest<CartHold>;

/// <summary>Represents the interval between two timestamps in which a handler held the locks of its products.</summary>
internal sealed record CartHold(int[] ProductIds, long From, long Until);

/// <summary>Runs the same work for both kinds of order.</summary>
internal sealed class OrderHandler(IServiceProvider services) : IRequestHandler<LockedOrder, CartHold>, IRequestHandler<PeerOrder, CartHold>
{
    public Task<CartHold> Handle(LockedOrder request, CancellationToken cancellationToken) => SellAsync(request.ProductIds, request.Work);

    public async Task<CartHold> Handle(PeerOrder request, CancellationToken cancellationToken)
    {
        var peer = services.GetRequiredService<DistributedLockParticipant>();
        var handles = new List<IAsyncDisposable>();
        try
        {
            foreach (var productId in request.ProductIds.Order())
                handles.Add(await peer.AcquireAsync($"product:{productId}", cancellationToken));
            return await SellAsync(request.ProductIds, request.Work);
        }
        finally
        {
            // Concurrent releases share a round trip, which is the fastest way to use this library.
            await Task.WhenAll(handles.Select(handle => handle.DisposeAsync().AsTask()));
        }
    }

    private async Task<CartHold> SellAsync(int[] productIds, Func<Task> work)
    {
        var startedAt = Stopwatch.GetTimestamp();
        await work();
        if (services.GetService<CartDb>() is { } db)
        {
            var products = await db.Products.Where(product => productIds.Contains(product.Id)).ToListAsync();
            foreach (var product in products)
                product.Sold++;
            await db.SaveChangesAsync();
        }

        return new CartHold(productIds, startedAt, Stopwatch.GetTimestamp());
    }
}
