using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Payments;
using Payments.Charging;
using Payments.Orders;
using Payments.Simulation;
using RedisLocking.ExactlyOnce.Tests.Payments.InProcess;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Tests the statements of docs/web/payments.md that the generated histories reach rarely or never.</summary>
public sealed class CheckoutTests : IAsyncLifetime
{
    private TestShop _shop = null!;
    private Customer _ann = null!;
    private Guid _orderId;

    public async ValueTask InitializeAsync()
    {
        _shop = await TestShop.StartAsync(app => app.MapPost("/orders/{id}/ship", [Locked("order:{id}")] (Guid id) => id));
        _ann = new Customer(_shop.Http, "ann");
        var product = await _shop.AddProductAsync(stock: 1);
        _orderId = await _ann.OrderAsync(product.Id);
    }

    public ValueTask DisposeAsync() => _shop.DisposeAsync();

    [Theory]
    [InlineData(1, 0, 0)]        // The retry resends the key, and the provider replays the charge to the paused process.
    [InlineData(16, 0, 1)]       // The retry abandons the attempt.
    [InlineData(1, 25 * 60, 1)]  // The key has expired when the paused process sends it.
    public async Task Late_charge_of_a_paused_process_is_replayed_or_refunded(int minutesBeforeRetry, int minutesAfterRetry, int refunds)
    {
        var paused = await Operation.StartAsync(() => PayAsync(TestCards.Good, HttpStatusCode.ServiceUnavailable), Checkpoint.BeforeProviderCall);
        _shop.Locks.Lose();
        AdvanceMinutes(minutesBeforeRetry);
        await PayAsync(TestCards.OtherGood, HttpStatusCode.OK);
        AdvanceMinutes(minutesAfterRetry);

        await paused.ResumeAsync();
        await DeliverEventsAsync();

        await _shop.VerifyOnePaymentAsync();
        _shop.Provider.GetLedger().Count(entry => entry.IsRefunded).ShouldBe(refunds);
    }

    [Fact]
    public async Task Event_of_another_environment_is_acknowledged_and_logged()
    {
        var charge = new Charge("foreign", AttemptId: Guid.NewGuid(), OrderId: Guid.NewGuid(), Amount: 10, ChargeStatus.Succeeded);

        var status = await _shop.DeliverAsync(new ProviderEvent("event", ProviderEventType.Completed, charge));

        status.ShouldBe(HttpStatusCode.OK);
        _shop.Log.Lines.ShouldHaveSingleItem().ShouldContain("foreign");
    }

    [Fact]
    public async Task Stored_error_without_a_charge_blocks_other_cards_for_15_minutes()
    {
        await PayAsync(TestCards.ErrorBeforeCharge, HttpStatusCode.ServiceUnavailable);
        AdvanceMinutes(14);
        await PayAsync(TestCards.Good, HttpStatusCode.ServiceUnavailable);
        AdvanceMinutes(2);
        await PayAsync(TestCards.Good, HttpStatusCode.OK);

        await _shop.VerifyOnePaymentAsync();
    }

    [Theory]
    [InlineData(14, 1), InlineData(16, 2)]
    public async Task Without_a_search_the_webhook_records_or_refunds_the_charge(int minutesBeforeWebhook, int charges)
    {
        _shop.Provider = new SimulatedProvider(_shop.Clock) { SearchDelay = TimeSpan.MaxValue };
        await PayAsync(TestCards.ErrorAfterCharge, HttpStatusCode.ServiceUnavailable);
        AdvanceMinutes(minutesBeforeWebhook);
        await _shop.RunJobAsync();

        await DeliverEventsAsync();
        await PayAsync(TestCards.Good, HttpStatusCode.OK);

        await _shop.VerifyOnePaymentAsync();
        _shop.Provider.GetLedger().Count.ShouldBe(charges);
    }

    [Fact]
    public async Task Payment_that_violates_the_unique_index_returns_503()
    {
        await _shop.UseDbAsync(db => db.Database.ExecuteSqlRawAsync("CREATE UNIQUE INDEX IX_Payments_OrderId ON Payments (OrderId)"));
        var paused = await Operation.StartAsync(() => PayAsync(TestCards.Good, HttpStatusCode.ServiceUnavailable), Checkpoint.AfterProviderCall);

        // Write the other payment without the lock, so that the fence can't reject the request first.
        await _shop.UseDbAsync(db =>
        {
            db.Add(new Payment { OrderId = _orderId, ChargeId = _shop.Provider.GetLedger().Single().Charge.Id });
            return db.SaveChangesAsync();
        });
        await paused.ResumeAsync();

        await _shop.VerifyOnePaymentAsync();
        _shop.Log.Lines.ShouldContain(line => line.Contains("Could not save the payment"));
    }

    [Fact]
    public async Task Free_order_is_paid_without_a_payment_method()
    {
        var product = await _shop.AddProductAsync(stock: 1, price: 0);
        _orderId = await _ann.OrderAsync(product.Id);

        await PayAsync("", HttpStatusCode.OK);

        _shop.Provider.GetLedger().ShouldBeEmpty();
    }

    [Fact]
    public async Task Order_with_a_status_that_the_application_added_returns_410()
    {
        const OrderStatus Canceled = (OrderStatus)100;
        await _shop.UseDbAsync(db => db.Orders.ExecuteUpdateAsync(set => set.SetProperty(order => order.Status, Canceled)));

        await PayAsync(TestCards.Good, HttpStatusCode.Gone);
    }

    [Fact]
    public async Task Column_default_marks_only_the_orders_of_the_previous_application_version_as_paid()
    {
        await _shop.UseDbAsync(db => db.Database.ExecuteSqlRawAsync("""
            DROP INDEX IX_Orders_Status;
            ALTER TABLE Orders DROP COLUMN Status;
            ALTER TABLE Orders ADD COLUMN Status INTEGER NOT NULL DEFAULT 1;
            INSERT INTO Orders (Id, Customer, ProductId, Total, ReservedUntil) VALUES ('00000000-0000-0000-0000-000000000001', 'bob', 1, 0, '0001-01-01');
            """));
        var product = await _shop.AddProductAsync(stock: 1);
        var newOrderId = await _ann.OrderAsync(product.Id);
        AdvanceMinutes(31);

        await _shop.RunJobAsync();

        var expired = await _shop.UseDbAsync(db => db.Orders.Where(order => order.Status == OrderStatus.Expired).ToListAsync());
        expired.ShouldHaveSingleItem().Id.ShouldBe(newOrderId);
    }

    [Fact]
    public async Task Job_expires_the_next_order_after_the_fence_has_rejected_one()
    {
        await PayAsync(TestCards.ErrorBeforeCharge, HttpStatusCode.ServiceUnavailable);
        AdvanceMinutes(1);
        var product = await _shop.AddProductAsync(stock: 1);
        var nextOrderId = await _ann.OrderAsync(product.Id);
        AdvanceMinutes(31);
        var job = await Operation.StartAsync(_shop.RunJobAsync, Checkpoint.AfterProviderCall);
        _shop.Locks.Lose();
        await PayAsync(TestCards.Good, HttpStatusCode.OK);

        await job.ResumeAsync();

        (await _ann.GetOrderAsync(_orderId)).Status.ShouldBe(OrderStatus.Paid);
        (await _ann.GetOrderAsync(nextOrderId)).Status.ShouldBe(OrderStatus.Expired);
    }

    [Fact]
    public async Task One_of_ten_concurrent_customers_gets_the_last_item()
    {
        var product = await _shop.AddProductAsync(stock: 1);

        var orderIds = await Task.WhenAll(Enumerable.Range(0, 10).Select(number => new Customer(_shop.Http, $"{number}").TryOrderAsync(product.Id)));

        orderIds.OfType<Guid>().ShouldHaveSingleItem();
        _shop.Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Locked_endpoint_for_the_order_conflicts_with_its_payment()
    {
        var payment = await Operation.StartAsync(() => PayAsync(TestCards.Good, HttpStatusCode.OK), Checkpoint.BeforeProviderCall);

        using var response = await _shop.Http.PostAsync($"orders/{_orderId}/ship", content: null);
        await payment.ResumeAsync();

        response.StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task Invalid_requests_charge_nothing()
    {
        using var anonymous = await _shop.Http.PostAsJsonAsync($"orders/{_orderId}/pay", new PayRequest(TestCards.Good));
        anonymous.StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
        await PayAsync(" ", HttpStatusCode.BadRequest);
        (await _ann.PayAsync(Guid.NewGuid(), TestCards.Good)).ShouldBe(HttpStatusCode.NotFound);

        _shop.Provider.GetLedger().ShouldBeEmpty();
    }

    [Fact]
    public async Task Webhook_rejects_an_unsigned_event_and_acknowledges_an_unrelated_one()
    {
        var charge = new Charge("new", AttemptId: Guid.NewGuid(), _orderId, Amount: 10, ChargeStatus.Declined);
        var unrelated = new ProviderEvent("event-1", ProviderEventType.Created, charge);

        using var unsigned = await _shop.Http.PostAsJsonAsync("webhook", unrelated);

        unsigned.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await _shop.DeliverAsync(unrelated)).ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Payment_in_a_transaction_throws_before_it_charges()
    {
        await using var scope = _shop.CreateScope();
        await using var transaction = await scope.ServiceProvider.GetRequiredService<OrdersDb>().Database.BeginTransactionAsync();

        await PayInScopeAsync(scope.ServiceProvider).ShouldThrowAsync<InvalidOperationException>();

        _shop.Provider.GetLedger().ShouldBeEmpty();
    }

    [Fact]
    public async Task Order_that_was_loaded_before_the_lock_is_not_charged_again()
    {
        await using var scope = _shop.CreateScope();
        await scope.ServiceProvider.GetRequiredService<OrdersDb>().Orders.LoadAsync();
        await PayAsync(TestCards.Good, HttpStatusCode.OK);

        await PayInScopeAsync(scope.ServiceProvider);

        await _shop.VerifyOnePaymentAsync();
    }

    private async Task PayInScopeAsync(IServiceProvider services)
    {
        var checkout = services.GetRequiredService<Checkout>();
        await services.GetRequiredService<OrderLock>().RunAsync(_orderId, order => checkout.PayAsync(order, TestCards.Good), CancellationToken.None);
    }

    private async Task PayAsync(string card, HttpStatusCode expected) => (await _ann.PayAsync(_orderId, card)).ShouldBe(expected);

    private void AdvanceMinutes(int minutes) => _shop.Clock.Advance(TimeSpan.FromMinutes(minutes));

    private async Task DeliverEventsAsync()
    {
        foreach (var webhook in _shop.Provider.TakeEvents())
            (await _shop.DeliverAsync(webhook)).ShouldBe(HttpStatusCode.OK);
    }
}
