using System.Net;
using Microsoft.EntityFrameworkCore;
using Payments.Orders;

namespace Payments.Simulation;

/// <summary>Makes purchases over HTTP, and prints the provider's charges and the shop's payments for each one.</summary>
internal sealed class Demo(HttpClient http, OrdersDb db, SimulatedProvider provider)
{
    private readonly Customer _ann = new(http, "ann");
    private readonly Product _book = new() { Price = 25, Stock = 1000 };
    private readonly Product _lastTicket = new() { Price = 80, Stock = 1 };

    public static async Task RunAsync(WebApplication app)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(app.Urls.Single()) };
        await using var scope = app.Services.CreateAsyncScope();
        await ActivatorUtilities.CreateInstance<Demo>(scope.ServiceProvider, http).MakePurchasesAsync();
    }

    private async Task MakePurchasesAsync()
    {
        db.AddRange(_book, _lastTicket);
        await db.SaveChangesAsync();

        PrintRow("purchase", "responses", "charges", "payments");
        await PayConcurrentlyAsync();
        await PayInTurnAsync("the same customer buys again", TestCards.Good);
        await PayInTurnAsync("a decline, then another card", TestCards.Declined, TestCards.Good);
        await PayInTurnAsync("a lost response, then another card", TestCards.LostResponse, TestCards.Good);
        await PayInTurnAsync("pending until the webhook arrives", TestCards.Pending);
        await PayInTurnAsync("3-D Secure closed, then another card", TestCards.NeverConfirmed, TestCards.Good);
        await CompeteForLastTicketAsync();
    }

    private async Task PayConcurrentlyAsync()
    {
        var orderId = await _ann.OrderAsync(_book.Id);
        var responses = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => _ann.PayAsync(orderId, TestCards.Good)));
        await ReportAsync("three concurrent clicks on Pay", responses, orderId);
    }

    private async Task PayInTurnAsync(string title, params string[] cards)
    {
        var orderId = await _ann.OrderAsync(_book.Id);
        List<HttpStatusCode> responses = [];
        foreach (var card in cards)
            responses.Add(await _ann.PayAsync(orderId, card));

        while ((await _ann.GetOrderAsync(orderId)).IsPaymentInProgress)
            await Task.Delay(100);
        await ReportAsync(title, responses, orderId);
    }

    private async Task CompeteForLastTicketAsync()
    {
        var responses = await Task.WhenAll(BuyAsync(_ann), BuyAsync(new Customer(http, "bob")));
        var orderIds = await db.Orders.Where(order => order.ProductId == _lastTicket.Id).Select(order => order.Id).ToListAsync();
        await ReportAsync("two customers want the last ticket", responses.Order(), orderIds);

        async Task<HttpStatusCode> BuyAsync(Customer customer)
        {
            var orderId = await customer.TryOrderAsync(_lastTicket.Id);
            return orderId is null ? HttpStatusCode.BadRequest : await customer.PayAsync(orderId.Value, TestCards.Good);
        }
    }

    private async Task ReportAsync(string title, IEnumerable<HttpStatusCode> responses, params List<Guid> orderIds)
    {
        var charges = provider.GetLedger().Count(entry => entry.IsCollected && orderIds.Contains(entry.Charge.OrderId));
        var payments = await db.Payments.CountAsync(payment => orderIds.Contains(payment.OrderId));
        PrintRow(title, string.Join(' ', responses.Select(status => (int)status)), charges, payments);
    }

    private static void PrintRow(string title, string responses, object charges, object payments) =>
        Console.WriteLine($"{title,-37}{responses,-12}{charges,9}{payments,10}");
}
