using System.Collections.Concurrent;
using System.Net;
using Microsoft.EntityFrameworkCore;
using Payments.Orders;
using Payments.Simulation;
using RedisLocking.ExactlyOnce.Tests.Payments.InProcess;

namespace RedisLocking.ExactlyOnce.Tests.Payments.Histories;

/// <summary>Generates the purchases of three customers from a seed, and runs them. One operation runs at a time, so the seed determines the result.</summary>
internal sealed partial class History(TestShop shop, int seed, bool hasFaults)
{
    private const int Steps = 24;

    private static readonly string[] OrdinaryCards =
    [
        TestCards.Good, TestCards.OtherGood, TestCards.Declined, TestCards.Declined, TestCards.Pending, TestCards.PendingThenDeclined,
        TestCards.NeverConfirmed, TestCards.Debit, TestCards.DebitThenDeclined, TestCards.StuckDebit,
    ];

    private static readonly string[] FaultyCards = [TestCards.LostResponse, TestCards.ErrorBeforeCharge, TestCards.ErrorAfterCharge];

    // About a third of the cards cause a fault.
    private static readonly string[] AllCards = [.. OrdinaryCards, .. FaultyCards, .. FaultyCards];

    // These lie on both sides of the shop's time limits and the providers' key retention.
    private static readonly double[] DelayMinutes = [0.5, 2, 4.9, 6, 14.5, 16, 31, 7 * 60, 25 * 60, 8 * 24 * 60];

    private readonly Random _random = new(seed);
    private readonly BusinessOracle _oracle = new(shop, hasFaults);
    private readonly Customer[] _customers = [new(shop.Http, "ann"), new(shop.Http, "bob"), new(shop.Http, "eve")];
    private readonly List<Product> _products = [];
    private readonly List<Purchase> _purchases = [];
    private readonly List<ProviderEvent> _events = [];
    private readonly ConcurrentBag<ProviderEvent> _acknowledged = [];
    private readonly ConcurrentQueue<string> _trace = [];

    public IReadOnlyList<Violation> Violations => _oracle.Violations;

    public IEnumerable<string> Trace => _trace;

    public async Task RunAsync()
    {
        await shop.ClearAsync();
        shop.Provider = new SimulatedProvider(shop.Clock)
        {
            KeyRetention = TimeSpan.FromHours(Pick([6, 24, 7 * 24])),
            SearchDelay = TimeSpan.FromMinutes(Pick([0, 1])),
            ComparesParameters = Pick([true, false]),
        };
        _products.Add(await shop.AddProductAsync(stock: 1));
        _products.Add(await shop.AddProductAsync(stock: 6));
        if (_random.Next(3) == 0)
            _products.Add(await shop.AddProductAsync(stock: 2, price: 0));

        await OrderAsync();
        for (var step = 0; step < Steps; step++)
            await RunStepAsync();
        await FinishAsync();
    }

    private Task RunStepAsync() => _random.Next(100) switch
    {
        < 10 => OrderAsync(),
        < 52 => PayAsync(),
        < 66 => DeliverWebhookAsync(),
        < 82 => PassTimeAsync(),
        < 90 => InterruptAsync("job", _ => shop.RunJobAsync()),
        < 96 => ResumeOneAsync(),
        < 98 => PayForAnotherCustomerAsync(),
        _ => ChangePriceAsync(),
    };

    private async Task OrderAsync()
    {
        var customer = Pick(_customers);
        var product = Pick(_products);
        var key = Guid.NewGuid();
        var stock = await _oracle.CheckAndGetStockAsync(product);

        var orderId = await customer.TryOrderAsync(product.Id, key);
        _oracle.Check(orderId.HasValue == (stock > 0), Rule.ResponseIsTrue, $"an order returned '{orderId}' with {stock} items in stock");
        if (orderId is null)
        {
            _trace.Enqueue("sold out");
            return;
        }

        _oracle.Check(_purchases.All(previous => previous.OrderId != orderId), Rule.ResponseIsTrue, "a new purchase returned a previous order");
        _purchases.Add(new Purchase(_purchases.Count + 1, orderId.Value, customer, product.Price, shop.Clock.GetUtcNow()));
        _trace.Enqueue($"place {_purchases[^1]}");
        if (_random.Next(4) == 0)
        {
            var retriedId = await customer.TryOrderAsync(product.Id, key);
            _oracle.Check(retriedId == orderId, Rule.ResponseIsTrue, "a retry placed another order");
        }

        // The job checks orders by their age, which must therefore differ.
        shop.Clock.Advance(TimeSpan.FromSeconds(1));
    }

    private async Task PayAsync()
    {
        if (_purchases.All(purchase => purchase.IsClosed))
            await OrderAsync();

        var current = _purchases.FindLast(purchase => !purchase.IsClosed) ?? _purchases[^1];
        var purchase = Pick([current, current, Pick(_purchases)]);
        var card = PickCard();
        await InterruptAsync($"pay {purchase} with {card}", mayFail => SendPaymentAsync(purchase, card, mayFail), purchase);
    }

    private async Task<HttpStatusCode> SendPaymentAsync(Purchase purchase, string card, bool mayFail = false)
    {
        purchase.HasPaymentRequest = true;
        var status = await purchase.Customer.PayAsync(purchase.OrderId, card);
        _trace.Enqueue($"  {purchase} with {card}: {status}");
        if (status is HttpStatusCode.OK or HttpStatusCode.Gone)
            purchase.FinalResponse = status;

        _oracle.CheckResponse(purchase, card, status, mayFail);
        _oracle.Check(hasFaults || status != HttpStatusCode.ServiceUnavailable, Rule.ResponseIsTrue, $"{purchase} returned 503 without a fault");
        return status;
    }

    private async Task PayForAnotherCustomerAsync()
    {
        var purchase = Pick(_purchases);
        var status = await _customers.First(customer => customer != purchase.Customer).PayAsync(purchase.OrderId, TestCards.Good);
        _oracle.Check(status == HttpStatusCode.NotFound, Rule.ResponseIsTrue, $"{purchase} returned {status} to another customer");
    }

    // Any previous event can be selected, so events arrive late, twice and out of order.
    private async Task DeliverWebhookAsync()
    {
        if (GetEvents() is not { Count: > 0 } events)
            return;

        var webhook = Pick([events[^1], Pick(events)]);
        await InterruptAsync("webhook", mayFail => SendWebhookAsync(webhook, mayFail));
    }

    private async Task SendWebhookAsync(ProviderEvent webhook, bool mayFail = false)
    {
        var status = await shop.DeliverAsync(webhook);
        var purchase = _purchases.Single(purchase => purchase.OrderId == webhook.Charge.OrderId);
        _trace.Enqueue($"  event {_events.IndexOf(webhook)} ({purchase}, {webhook.Type}, {webhook.Charge.Status}): {status}");
        _oracle.Check(mayFail || status == HttpStatusCode.OK, Rule.ResponseIsTrue, $"a webhook for {purchase} returned {status}");
        if (status == HttpStatusCode.OK)
            _acknowledged.Add(webhook);
    }

    private Task PassTimeAsync()
    {
        var delay = TimeSpan.FromMinutes(Pick(DelayMinutes));
        var settles = Pick([true, false]);
        _trace.Enqueue(settles ? $"wait {delay}, and settle" : $"wait {delay}");
        shop.Clock.Advance(delay);
        if (settles)
            shop.Provider.SettlePendingCharges();
        return Task.CompletedTask;
    }

    private async Task ChangePriceAsync()
    {
        var product = Pick(_products);
        product.Price += 0.5m;
        await shop.UseDbAsync(db => db.Products.Where(p => p.Id == product.Id).ExecuteUpdateAsync(set => set.SetProperty(p => p.Price, product.Price)));
    }

    // The faults stop. Some customers return to pay, and the others leave their orders to the job.
    private async Task FinishAsync()
    {
        while (_paused.Count > 0)
            await ResumeOneAsync();
        _trace.Enqueue("finish");
        shop.Provider.SettlePendingCharges();
        shop.Clock.Advance(TimeSpan.FromMinutes(16));

        var reserved = await shop.UseDbAsync(db => db.Orders.Where(order => order.Status == OrderStatus.Unpaid).Select(order => order.Id).ToListAsync());
        foreach (var purchase in _purchases.Where(purchase => reserved.Contains(purchase.OrderId)))
        {
            if (_random.Next(3) == 0)
                continue;

            var status = await SendPaymentAsync(purchase, TestCards.Good);
            var mustWait = status == HttpStatusCode.Accepted && _oracle.HasUncancelableCharge(purchase);
            _oracle.Check(status == HttpStatusCode.OK || mustWait, Rule.GoodCardCanPay, $"{purchase} returned {status}");
        }

        shop.Clock.Advance(TimeSpan.FromMinutes(15));
        await shop.RunJobAsync();

        // Only the refund of a late charge depends on a webhook. The provider redelivers each event until the shop has acknowledged it.
        await _oracle.CheckPaymentsAsync(_purchases.Where(purchase => purchase.LongPauses == 0));
        foreach (var webhook in GetEvents().Except(_acknowledged).OrderBy(_ => _random.Next()))
            await SendWebhookAsync(webhook);

        await _oracle.CheckPaymentsAsync(_purchases);
        foreach (var product in _products)
            await _oracle.CheckAndGetStockAsync(product);
        _oracle.CheckLog();
    }

    private List<ProviderEvent> GetEvents()
    {
        _events.AddRange(shop.Provider.TakeEvents());
        return _events;
    }

    private string PickCard() => Pick(hasFaults ? AllCards : OrdinaryCards);

    private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];
}
