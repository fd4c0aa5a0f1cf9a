using System.Net;
using RedisLocking.ExactlyOnce.Shop;

namespace RedisLocking.ExactlyOnce.Tests.Payments;

/// <summary>Tests samples/Payments on two processes, and shows that the lock and the fence alone don't prevent a second charge.</summary>
public sealed class PaymentRecipeTests(PaymentSite site) : IClassFixture<PaymentSite>
{
    private const string Endpoint = "/orders";
    private const string NaiveEndpoint = "/naive/orders";
    private const string NaiveMediated = "/naive/mediated/orders";

    public static MatrixTheoryData<StopPoint, PaymentFault> EveryFaultAtEveryStep => new(Enum.GetValues<StopPoint>(), Enum.GetValues<PaymentFault>());

    [Theory]
    [Extended]
    [MemberData(nameof(EveryFaultAtEveryStep))]
    public async Task Recipe_charges_once_when_the_client_retries_after_a_fault(StopPoint point, PaymentFault fault)
    {
        var trial = new PaymentTrial(site, Endpoint);

        await trial.InterruptAsync(point, fault);
        await trial.RetryAsync();

        await trial.VerifyPaidOnceAsync();
    }

    // CI runs this sample of the matrix. A fault after the charge is the one that makes a naive handler charge again.
    [Theory]
    [InlineData(PaymentFault.Killed), InlineData(PaymentFault.Paused), InlineData(PaymentFault.LockDeletedAndRetried)]
    public Task Recipe_charges_once_when_the_client_retries_after_a_fault_that_follows_the_charge(PaymentFault fault) =>
        Recipe_charges_once_when_the_client_retries_after_a_fault(StopPoint.AfterCharge, fault);

    [Fact]
    public async Task Recipe_charges_once_when_the_provider_response_is_lost()
    {
        var trial = new PaymentTrial(site, Endpoint);

        await trial.DropProviderResponseAsync(HttpStatusCode.ServiceUnavailable);
        await trial.RetryAsync();

        await trial.VerifyPaidOnceAsync();
    }

    [Theory]
    [InlineData(PaymentFault.LockDeleted), InlineData(PaymentFault.ResponseDropped)]
    public async Task Recipe_saves_the_charge_without_a_retry_after_a_lost_lease_or_a_disconnect(PaymentFault fault)
    {
        var trial = new PaymentTrial(site, Endpoint);

        await trial.InterruptAsync(StopPoint.AfterCharge, fault);

        await trial.VerifyPaidOnceAsync();
    }

    // A lost lease doesn't cancel an endpoint, so LockDeleted affects only the MediatR request.
    [Theory]
    [Extended]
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
    public async Task Naive_handler_charges_again_when_the_provider_response_is_lost(string route)
    {
        var trial = new PaymentTrial(site, route);

        await trial.DropProviderResponseAsync(HttpStatusCode.InternalServerError);
        await trial.RetryAsync();

        trial.ChargeIds.Length.ShouldBeGreaterThan(1);
    }
}
