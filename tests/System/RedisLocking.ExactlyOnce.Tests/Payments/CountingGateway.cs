using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.ExactlyOnce.Shop;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Simulates a payment provider. Each call creates a charge, unless a previous call had the same idempotency key.</summary>
internal sealed class CountingGateway : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly List<Charge> _charges = [];
    private readonly HashSet<Guid> _responsesToDrop = [];
    private readonly WebApplication _app;

    public CountingGateway()
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        _app = builder.Build();
        _app.MapPost("/charges", HandleCharge);
    }

    public string Address => _app.Urls.Single();

    public Task StartAsync() => _app.StartAsync();

    public string[] GetChargeIds(Guid orderId)
    {
        lock (_gate)
            return [.. _charges.Where(charge => charge.OrderId == orderId).Select(charge => charge.Id)];
    }

    /// <summary>Makes the next call for the order close its connection after it has created the charge.</summary>
    public void DropNextResponse(Guid orderId)
    {
        lock (_gate)
            _responsesToDrop.Add(orderId);
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private string HandleCharge(Order order, HttpContext context)
    {
        string? key = context.Request.Headers["Idempotency-Key"];
        lock (_gate)
        {
            var charge = key is null ? null : _charges.Find(previous => previous.Key == key);
            if (charge is null)
            {
                charge = new Charge($"charge-{_charges.Count}", order.Id, key);
                _charges.Add(charge);
            }

            var dropsResponse = _responsesToDrop.Remove(order.Id);
            if (dropsResponse)
                context.Abort();
            return charge.Id;
        }
    }

    private sealed record Charge(string Id, Guid OrderId, string? Key);
}
