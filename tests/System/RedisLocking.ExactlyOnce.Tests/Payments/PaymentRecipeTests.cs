using RedisLocking.ExactlyOnce.Shop;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Tests the code of docs/web/payments.md on two processes, and shows that the lock and the fence alone don't prevent a second charge.</summary>
public sealed class PaymentRecipeTests(PaymentSite site) : IClassFixture<PaymentSite>
{
    private const string Endpoint = "/orders";
    private const string Mediated = "/mediated/orders";
    private const string NaiveEndpoint = "/naive/orders";
    private const string NaiveMediated = "/naive/mediated/orders";

    public static MatrixTheoryData<string, StopPoint, PaymentFault> EveryFaultAtEveryStep =>
        new([Endpoint, Mediated], Enum.GetValues<StopPoint>(), Enum.GetValues<PaymentFault>());

    [Theory]
    [MemberData(nameof(EveryFaultAtEveryStep))]
    public async Task Recipe_charges_once_when_the_client_retries_after_a_fault(string route, StopPoint point, PaymentFault fault)
    {
        var trial = new PaymentTrial(site, route);

        await trial.InterruptAsync(point, fault);
        await trial.RetryAsync();

        await trial.VerifyPaidOnceAsync();
    }

    [Theory]
    [InlineData(Endpoint), InlineData(Mediated)]
    public async Task Recipe_charges_once_when_the_gateway_response_is_lost(string route)
    {
        var trial = new PaymentTrial(site, route);

        await trial.DropGatewayResponseAsync();
        await trial.RetryAsync();

        await trial.VerifyPaidOnceAsync();
    }

    [Theory]
    [InlineData(Endpoint, PaymentFault.LockDeleted), InlineData(Endpoint, PaymentFault.ResponseDropped)]
    [InlineData(Mediated, PaymentFault.LockDeleted), InlineData(Mediated, PaymentFault.ResponseDropped)]
    public async Task Recipe_saves_the_charge_without_a_retry_after_a_lost_lease_or_a_disconnect(string route, PaymentFault fault)
    {
        var trial = new PaymentTrial(site, route);

        await trial.InterruptAsync(StopPoint.AfterCharge, fault);

        await trial.VerifyPaidOnceAsync();
    }

    // A lost lease doesn't cancel an endpoint, so LockDeleted affects only the MediatR request.
    [Theory]
    [InlineData(NaiveEndpoint, PaymentFault.Killed), InlineData(NaiveMediated, PaymentFault.Killed)]
    [InlineData(NaiveEndpoint, PaymentFault.Paused), InlineData(NaiveMediated, PaymentFault.Paused)]
    [InlineData(NaiveMediated, PaymentFault.LockDeleted)]
    [InlineData(NaiveEndpoint, PaymentFault.LockDeletedAndRetried), InlineData(NaiveMediated, PaymentFault.LockDeletedAndRetried)]
    [InlineData(NaiveEndpoint, PaymentFault.ResponseDropped), InlineData(NaiveMediated, PaymentFault.ResponseDropped)]
    public async Task Naive_handler_charges_again_when_the_client_retries_after_a_fault(string route, PaymentFault fault)
    {
        var trial = new PaymentTrial(site, route);

        await trial.InterruptAsync(StopPoint.AfterCharge, fault);
        await trial.RetryAsync();

        trial.ChargeIds.Length.ShouldBeGreaterThan(1);
    }

    [Theory]
    [InlineData(NaiveEndpoint), InlineData(NaiveMediated)]
    public async Task Naive_handler_charges_again_when_the_gateway_response_is_lost(string route)
    {
        var trial = new PaymentTrial(site, route);

        await trial.DropGatewayResponseAsync();
        await trial.RetryAsync();

        trial.ChargeIds.Length.ShouldBeGreaterThan(1);
    }
}
