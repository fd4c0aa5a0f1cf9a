using System.Net;
using Microsoft.EntityFrameworkCore;
using Payments.Charging;
using Payments.Simulation;
using RedisLocking.ExactlyOnce.Tests.Payments.InProcess;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Tests when samples/Payments cancels a pending charge, and how often it checks one that it can't cancel.</summary>
public sealed class PendingChargeTests : IAsyncLifetime
{
    private TestShop _shop = null!;
    private Customer _ann = null!;
    private Guid _orderId;

    public async ValueTask InitializeAsync()
    {
        _shop = await TestShop.StartAsync();

        // Canceling must not depend on the search.
        _shop.Provider = new SimulatedProvider(_shop.Clock) { SearchDelay = TimeSpan.MaxValue };
        _ann = new Customer(_shop.Http, "ann");
        var product = await _shop.AddProductAsync(stock: 1);
        _orderId = await _ann.OrderAsync(product.Id);
    }

    public ValueTask DisposeAsync() => _shop.DisposeAsync();

    [Fact]
    public async Task Unconfirmed_charge_survives_a_duplicate_request_and_is_canceled_at_expiry()
    {
        await PayAsync(TestCards.NeverConfirmed, HttpStatusCode.Accepted);
        await PayAsync(TestCards.NeverConfirmed, HttpStatusCode.Accepted);

        await RunJobAsync(minutesLater: 29, expectedStock: 0);
        _shop.Provider.GetLedger().ShouldHaveSingleItem().Charge.Status.ShouldBe(ChargeStatus.Pending);

        await RunJobAsync(minutesLater: 2, expectedStock: 1);
        _shop.Provider.GetLedger().ShouldHaveSingleItem().Charge.Status.ShouldBe(ChargeStatus.Declined);
    }

    [Fact]
    public async Task Confirmation_just_before_the_cancellation_pays_the_order_without_the_other_card()
    {
        await PayAsync(TestCards.Pending, HttpStatusCode.Accepted);
        _shop.Provider.SettlePendingCharges();

        await PayAsync(TestCards.Good, HttpStatusCode.OK);

        _shop.Provider.GetLedger().ShouldHaveSingleItem();
        await _shop.VerifyOnePaymentAsync();
    }

    [Fact]
    public async Task Debit_keeps_its_item_and_is_checked_every_30_minutes_until_it_is_declined()
    {
        await PayAsync(TestCards.DebitThenDeclined, HttpStatusCode.Accepted);
        await RunJobAsync(minutesLater: 3 * 24 * 60, expectedStock: 0);
        _shop.Provider.SettlePendingCharges();

        await RunJobAsync(minutesLater: 29, expectedStock: 0);
        await RunJobAsync(minutesLater: 1, expectedStock: 1);

        await PayAsync(TestCards.Good, HttpStatusCode.Gone);
        _shop.Log.Lines.ShouldBeEmpty();
    }

    private async Task PayAsync(string card, HttpStatusCode expected) => (await _ann.PayAsync(_orderId, card)).ShouldBe(expected);

    private async Task RunJobAsync(int minutesLater, int expectedStock)
    {
        _shop.Clock.Advance(TimeSpan.FromMinutes(minutesLater));
        await _shop.RunJobAsync();
        (await _shop.UseDbAsync(db => db.Products.SingleAsync())).Stock.ShouldBe(expectedStock);
    }
}
