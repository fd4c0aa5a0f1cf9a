using System.Net;
using Payments.Charging;
using Payments.Simulation;
using RedisLocking.ExactlyOnce.Shop;
using RedisLocking.ExactlyOnce.Tests.Sites;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Pays one order, and injects a fault into the first attempt.</summary>
internal sealed class PaymentTrial(PaymentSite site, string route)
{
    private const string CustomerName = "ann";

    private Guid _orderId;
    private int _victimLogStart;

    public string[] ChargeIds => site.Provider.GetChargeIds(_orderId);

    /// <summary>Sends the first attempt, injects the fault at the stop point, and waits until the attempt no longer runs.</summary>
    public async Task InterruptAsync(StopPoint point, PaymentFault fault)
    {
        var victim = await site.GetVictimAsync();
        _victimLogStart = victim.Process.Log.Length;
        using var disconnect = new CancellationTokenSource();
        try
        {
            var response = await StopAtAsync(victim, point, disconnect.Token);
            await VerifyProgressAsync(point);
            await InjectAsync(victim, fault, disconnect);
            victim.ContinueRequest();
            await VerifyResponseAsync(victim, response, fault);
        }
        finally
        {
            // After a failed assertion, the blocked request must not affect the next test.
            victim.ContinueRequest();
        }

        await site.WaitUntilLocksAreFreeAsync();
    }

    /// <summary>Sends a first attempt whose charge succeeds, but which receives no response from the provider.</summary>
    public async Task DropProviderResponseAsync(HttpStatusCode expected)
    {
        var victim = await site.GetVictimAsync();
        await CreateOrderAsync();
        site.Provider.DropNextResponse(_orderId);

        var status = await SendUntilAsync(victim, _ => ChargeIds.Length > 0);

        status.ShouldBe(expected);
        ChargeIds.ShouldHaveSingleItem();
    }

    /// <summary>Retries the payment on the other instance.</summary>
    public async Task RetryAsync()
    {
        var status = await SendUntilAsync(site.Survivor, status => status is not (HttpStatusCode.Conflict or HttpStatusCode.ServiceUnavailable));
        status.ShouldBe(HttpStatusCode.OK);
    }

    /// <summary>Verifies that the provider has one charge, and that the order is paid with exactly that charge.</summary>
    public async Task VerifyPaidOnceAsync()
    {
        var chargeId = ChargeIds.ShouldHaveSingleItem();
        var order = await GetOrderAsync();
        order.IsPaid.ShouldBeTrue();
        order.ChargeIds.ShouldBe([chargeId]);
    }

    private async Task<Task<HttpStatusCode>> StopAtAsync(ShopServer victim, StopPoint point, CancellationToken disconnect)
    {
        const int MaxOrders = 5;
        for (var order = 0; order < MaxOrders; order++)
        {
            await CreateOrderAsync();
            var response = SendAsync(victim, point, disconnect);
            await Eventually.BecomesTrueAsync(() => victim.HasStoppedRequest || response.IsCompleted, $"a request is at {point}", TestTimeouts.LongOperation);
            if (victim.HasStoppedRequest)
                return response;

            // On a busy machine, a request can lose its short lease before the fault is injected. A new order then replaces it.
            (await response).ShouldBe(HttpStatusCode.ServiceUnavailable, $"The request completed without stopping at {point}.");
        }

        throw new InvalidOperationException($"None of {MaxOrders} requests reached {point}.");
    }

    // Interceptors define most stop points, so this confirms that each point is at the intended step of the handler.
    private async Task VerifyProgressAsync(StopPoint point)
    {
        ChargeIds.Length.ShouldBe(point >= StopPoint.AfterCharge ? 1 : 0);
        var order = await GetOrderAsync();
        order.IsPaid.ShouldBe(point == StopPoint.AfterCommit);
        if (point <= StopPoint.BeforeCharge)
            order.Attempts.ShouldBe(point == StopPoint.BeforeCharge ? 1 : 0);
    }

    private async Task InjectAsync(ShopServer victim, PaymentFault fault, CancellationTokenSource disconnect)
    {
        switch (fault)
        {
            case PaymentFault.Killed:
                await victim.Process.KillAsync();
                break;
            case PaymentFault.Paused:
                victim.Process.Pause();
                await site.WaitUntilLocksAreFreeAsync();
                await RetryAsync();
                victim.ContinueRequest();
                victim.Process.Resume();
                break;
            case PaymentFault.LockDeleted:
                await site.DeleteLockAsync($"order:{_orderId}");
                await WaitForLogAsync(victim, $"'order:{_orderId}' is lost");
                break;
            case PaymentFault.LockDeletedAndRetried:
                await site.DeleteLockAsync($"order:{_orderId}");
                await RetryAsync();
                break;
            case PaymentFault.ResponseDropped:
                await disconnect.CancelAsync();
                await WaitForLogAsync(victim, $"{_orderId}/pay disconnected");
                break;
        }
    }

    private async Task VerifyResponseAsync(ShopServer victim, Task<HttpStatusCode> response, PaymentFault fault)
    {
        if (fault == PaymentFault.Killed)
        {
            await response.ShouldThrowAsync<HttpRequestException>();
            return;
        }

        if (fault == PaymentFault.ResponseDropped)
        {
            await response.ShouldThrowAsync<OperationCanceledException>();
            return;
        }

        var status = await response;
        if (status == HttpStatusCode.InternalServerError)
        {
            // The only valid cause: the request was stopped between the token check and the commit, and IdleLimit terminated its transaction.
            await WaitForLogAsync(victim, "idle-in-transaction timeout");
            return;
        }

        status.ShouldBeOneOf(HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable);
        if (status == HttpStatusCode.OK)
            (await GetOrderAsync()).IsPaid.ShouldBeTrue("A client doesn't retry after 200, so the order must be paid.");
    }

    private Task WaitForLogAsync(ShopServer victim, string text) =>
        Eventually.BecomesTrueAsync(() => victim.Process.Log[_victimLogStart..].Contains(text, StringComparison.Ordinal), $"the log contains \"{text}\"");

    private async Task CreateOrderAsync()
    {
        _orderId = Guid.NewGuid();
        using var response = await site.Survivor.Http.PutAsync($"/orders/{_orderId}?customer={CustomerName}", content: null);
        response.EnsureSuccessStatusCode();
    }

    private async Task<StoredOrder> GetOrderAsync() => (await site.Survivor.Http.GetFromJsonAsync<StoredOrder>($"/orders/{_orderId}"))!;

    private async Task<HttpStatusCode> SendUntilAsync(ShopServer shop, Func<HttpStatusCode, bool> isFinal)
    {
        HttpStatusCode status = default;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                status = await SendAsync(shop, point: null, CancellationToken.None);
                return isFinal(status);
            },
            "a payment gets a final response");
        return status;
    }

    private async Task<HttpStatusCode> SendAsync(ShopServer shop, StopPoint? point, CancellationToken disconnect)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{route}/{_orderId}/pay") { Content = JsonContent.Create(new PayRequest(TestCards.Good)) };
        request.Headers.Add(SimulatedSignIn.Header, CustomerName);
        if (point is not null)
            request.Headers.Add(RequestStop.Header, $"{point}");
        using var response = await shop.Http.SendAsync(request, disconnect);
        return response.StatusCode;
    }
}
