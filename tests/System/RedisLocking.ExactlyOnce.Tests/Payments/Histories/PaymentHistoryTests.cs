using Microsoft.AspNetCore.Builder;
using RedisLocking.ExactlyOnce.Tests.Payments.InProcess;

namespace RedisLocking.ExactlyOnce.Tests.Payments.Histories;

/// <summary>Runs generated histories on samples/Payments. <c>PAYMENT_HISTORIES</c> sets their number, and <c>PAYMENT_SEED</c> the first seed.</summary>
public sealed class PaymentHistoryTests(ITestOutputHelper output)
{
    private const int DefaultCount = 100;

    [Fact]
    public async Task Charges_payments_and_stock_agree_after_every_history()
    {
        await using var shop = await TestShop.StartAsync();
        var count = ReadSetting("PAYMENT_HISTORIES", DefaultCount);
        var charges = 0;
        var refunds = 0;

        foreach (var seed in Enumerable.Range(ReadSetting("PAYMENT_SEED", 1), count))
        {
            var history = new History(shop, seed, hasFaults: seed % 5 != 0);
            var exception = await Record.ExceptionAsync(history.RunAsync);

            var report = $"PAYMENT_SEED={seed}\n{string.Join('\n', history.Trace)}";
            exception.ShouldBeNull(report);
            history.Violations.ShouldBeEmpty(report);
            charges += shop.Provider.GetLedger().Count;
            refunds += shop.Provider.GetLedger().Count(entry => entry.IsRefunded);
        }

        output.WriteLine($"{count} histories, {charges} charges including declines, {refunds} refunds");
    }

    [Fact]
    public Task Recipe_of_version_0_8_cannot_replace_a_declined_card() =>
        ShouldViolateAsync(Rule.GoodCardCanPay, FlawedRoutes.MapPaymentWithOneKeyPerOrder, hasFaults: false);

    [Fact]
    public Task Recipe_of_version_0_8_records_a_payment_without_a_successful_charge() =>
        ShouldViolateAsync(Rule.ChargesMatchPayments, FlawedRoutes.MapPaymentWithOneKeyPerOrder, hasFaults: false);

    [Fact]
    public Task Webhook_of_version_0_8_records_a_payment_twice() =>
        ShouldViolateAsync(Rule.OnePaymentPerOrder, FlawedRoutes.MapWebhookThatLocksTheEvent, hasFaults: false);

    [Fact]
    [Extended]
    public Task Webhook_without_the_fence_records_a_payment_twice_after_a_pause() =>
        ShouldViolateAsync(Rule.OnePaymentPerOrder, FlawedRoutes.MapWebhookWithoutFence, hasFaults: true);

    [Fact]
    public async Task Recipe_of_version_0_9_refunds_good_payments_and_blocks_orders()
    {
        await using var shop = await TestShop.StartAsync();
        shop.CreateAdapter = provider => new FlawedAdapter(provider);

        await ShouldViolateAsync(Rule.NoRefundWithoutFault, shop, hasFaults: false);
        await ShouldViolateAsync(Rule.StockIsReleased, shop, hasFaults: false);
        await ShouldViolateAsync(Rule.GoodCardCanPay, shop, hasFaults: false);
    }

    private async Task ShouldViolateAsync(Rule rule, Action<WebApplication> mapFlawedRoute, bool hasFaults)
    {
        await using var shop = await TestShop.StartAsync(mapFlawedRoute);
        await ShouldViolateAsync(rule, shop, hasFaults);
    }

    private async Task ShouldViolateAsync(Rule rule, TestShop shop, bool hasFaults)
    {
        for (var seed = 1; seed <= DefaultCount; seed++)
        {
            var history = new History(shop, seed, hasFaults);
            await history.RunAsync();
            if (history.Violations.FirstOrDefault(violation => violation.Rule == rule) is { } found)
            {
                output.WriteLine($"Seed {seed}: {found.Details}");
                return;
            }
        }

        Assert.Fail($"None of {DefaultCount} histories violated the rule {rule}.");
    }

    private static int ReadSetting(string name, int defaultValue) => Environment.GetEnvironmentVariable(name) is { } value ? int.Parse(value) : defaultValue;
}
