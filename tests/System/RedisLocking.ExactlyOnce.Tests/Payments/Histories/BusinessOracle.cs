using System.Net;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Payments.Charging;
using Payments.Orders;
using Payments.Simulation;
using RedisLocking.ExactlyOnce.Tests.Payments.InProcess;

namespace RedisLocking.ExactlyOnce.Tests.Payments.Histories;

internal enum Rule
{
    ChargesMatchPayments,
    OnePaymentPerOrder,
    NoRefundWithoutFault,
    RefundOnlyAfterLongPause,
    GoodCardCanPay,
    StockAddsUp,
    StockIsReleased,
    ResponseIsTrue,
    NoUnexpectedWarning,
}

internal sealed record Violation(Rule Rule, string Details);

/// <summary>Compares the shop's responses and data with the provider's ledger, and with what the customers have ordered.</summary>
internal sealed class BusinessOracle(TestShop shop, bool hasFaults)
{
    private readonly Lock _gate = new();

    public List<Violation> Violations { get; } = [];

    public void Check(bool holds, Rule rule, string details)
    {
        if (holds)
            return;

        lock (_gate)
            Violations.Add(new Violation(rule, details));
    }

    public void CheckResponse(Purchase purchase, string card, HttpStatusCode status, bool mayFail)
    {
        var ledger = GetLedger(purchase);
        var isTrue = status switch
        {
            HttpStatusCode.OK => purchase.IsFree || ledger.Any(entry => entry.IsCollected),
            HttpStatusCode.Accepted => ledger.Any(entry => CanDelayPayment(entry, card)),
            HttpStatusCode.PaymentRequired => card == TestCards.Declined && !purchase.IsFree,
            HttpStatusCode.Gone => shop.Clock.GetUtcNow() >= purchase.PlacedAt.AddMinutes(30),
            HttpStatusCode.ServiceUnavailable => true,
            HttpStatusCode.InternalServerError => mayFail,
            _ => false,
        };
        Check(isTrue, Rule.ResponseIsTrue, $"{purchase} returned {status} for the card {card}");
    }

    public bool HasUncancelableCharge(Purchase purchase) =>
        GetLedger(purchase).Any(entry => entry.Charge.Status == ChargeStatus.Pending && TestCards.IsDebit(entry.PaymentMethod));

    /// <summary>Checks the final state of the orders, after their reservations have elapsed and the job has run.</summary>
    public async Task CheckPaymentsAsync(IEnumerable<Purchase> purchases)
    {
        var statuses = await shop.UseDbAsync(db => db.Orders.ToDictionaryAsync(order => order.Id, order => order.Status));
        var allPayments = await shop.UseDbAsync(db => db.Payments.ToListAsync());
        foreach (var purchase in purchases)
        {
            var ledger = GetLedger(purchase);
            var charges = ledger.Where(entry => entry.IsCollected).Select(entry => (entry.Charge.Id, entry.Charge.Amount)).ToList();
            var payments = allPayments.Where(payment => payment.OrderId == purchase.OrderId).Select(payment => (payment.ChargeId, payment.Amount)).ToList();
            var refunds = ledger.Count(entry => entry.IsRefunded);
            var status = statuses[purchase.OrderId];
            var details = $"{purchase} is {status}, with {charges.Count} charges, {payments.Count} payments and {refunds} refunds";

            Check(charges.Order().SequenceEqual(payments.Order()), Rule.ChargesMatchPayments, details);
            Check(charges.All(charge => charge.Amount == purchase.Price), Rule.ChargesMatchPayments, $"{purchase} was charged another price");
            Check(payments.Count <= 1, Rule.OnePaymentPerOrder, details);
            Check(hasFaults || refunds == 0, Rule.NoRefundWithoutFault, details);
            Check(refunds <= purchase.LongPauses, Rule.RefundOnlyAfterLongPause, details);
            CheckFinalStatus(purchase, status, details);
        }
    }

    /// <summary>Checks that each item of the initial stock is either available or in one order that hasn't expired.</summary>
    public async Task<int> CheckAndGetStockAsync(Product initial)
    {
        var (stock, ordered) = await shop.UseDbAsync(db => db.Products
            .Where(product => product.Id == initial.Id)
            .Select(product => Tuple.Create(product.Stock, db.Orders.Count(order => order.ProductId == product.Id && order.Status != OrderStatus.Expired)))
            .SingleAsync());
        Check(stock >= 0 && stock + ordered == initial.Stock, Rule.StockAddsUp, $"of {initial.Stock} items, {stock} are in stock and {ordered} are ordered");
        return stock;
    }

    /// <summary>Checks that each warning reports an injected fault, so that a history without faults has none.</summary>
    public void CheckLog()
    {
        foreach (var entry in shop.Log.Collector.GetSnapshot())
        {
            var isInjected = entry.Exception?.GetBaseException() is Operation.CrashException or ProviderException or LockLostException;
            var isRecovery = entry.Message.Split(' ')[0] is "Abandoned" or "Refunded";

            // EF Core logs these without their exception, which is checked in the entry of the code that catches it.
            var isDuplicate = entry.Id == RelationalEventId.CommandError || entry.Id == RelationalEventId.ConnectionError
                || entry.Id == RelationalEventId.TransactionError;
            Check(hasFaults && (isInjected || isRecovery || isDuplicate), Rule.NoUnexpectedWarning, $"{entry.Message} {entry.Exception?.Message}");
        }
    }

    // A debit delays any payment method. An unconfirmed charge delays only a duplicate request.
    private static bool CanDelayPayment(LedgerEntry entry, string card) =>
        TestCards.IsDebit(entry.PaymentMethod) || (entry.PaymentMethod == card && TestCards.NeedsConfirmation(card));

    private void CheckFinalStatus(Purchase purchase, OrderStatus status, string details)
    {
        var ledger = GetLedger(purchase);
        var mustBePaid = ledger.Any(entry => entry.IsCollected) || purchase.FinalResponse == HttpStatusCode.OK;

        // A request that crashed might have completed a free order without a response.
        var mayBePaid = purchase.IsFree ? purchase.HasPaymentRequest : ledger.Any(entry => entry.IsCollected);
        Check(status == OrderStatus.Paid ? mayBePaid : !mustBePaid, Rule.ChargesMatchPayments, details);

        var pendingCharges = ledger.Count(entry => entry.Charge.Status == ChargeStatus.Pending);
        if (status == OrderStatus.Unpaid)
            Check(HasUncancelableCharge(purchase), Rule.StockIsReleased, details);
        else
            Check(pendingCharges <= purchase.LongPauses, Rule.ChargesMatchPayments, $"{purchase} is {status}, but can still be charged");
    }

    private List<LedgerEntry> GetLedger(Purchase purchase) => [.. shop.Provider.GetLedger().Where(entry => entry.Charge.OrderId == purchase.OrderId)];
}
