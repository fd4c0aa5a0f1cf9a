using System.Security.Cryptography;
using System.Text.Json;
using Payments.Charging;

namespace Payments.Simulation;

/// <summary>Simulates a payment provider in memory. The <see cref="TestCards">payment method</see> selects the result of a charge.</summary>
public sealed class SimulatedProvider(TimeProvider time) : IPaymentProvider
{
    private const string SignatureHeader = "Provider-Signature";

    private readonly byte[] _webhookSecret = RandomNumberGenerator.GetBytes(32);
    private readonly Lock _gate = new();
    private readonly Dictionary<Guid, StoredResponse> _responses = [];
    private readonly OrderedDictionary<string, LedgerEntry> _ledger = [];
    private readonly List<ProviderEvent> _unsentEvents = [];

    /// <summary>Gets the time after which a request with a used key creates another charge.</summary>
    public TimeSpan KeyRetention { get; init; } = TimeSpan.FromHours(24);

    /// <summary>Gets the time until <see cref="FindChargeAsync"/> finds a new charge.</summary>
    public TimeSpan SearchDelay { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Gets a value indicating whether a used key with other parameters is rejected instead of replayed.</summary>
    public bool ComparesParameters { get; init; } = true;

    public Task<Charge> ChargeAsync(ChargeRequest request)
    {
        lock (_gate)
        {
            var response = _responses.GetValueOrDefault(request.AttemptId);
            if (response is null || time.GetUtcNow() >= response.ExpiresAt)
            {
                response = new StoredResponse(request, Process_NeedsLock(request), time.GetUtcNow() + KeyRetention);
                _responses[request.AttemptId] = response;
                if (request.PaymentMethod == TestCards.LostResponse)
                    throw new ProviderException("The request timed out.");
            }

            if (ComparesParameters && request != response.Request)
                throw new ProviderException("The idempotency key was used with other parameters.");
            return Task.FromResult(response.Charge ?? throw new ProviderException("The provider returned 500."));
        }
    }

    public Task<Charge?> FindChargeAsync(Guid attemptId)
    {
        var searchable = GetLedger().Where(entry => time.GetUtcNow() - entry.CreatedAt >= SearchDelay);
        return Task.FromResult(searchable.FirstOrDefault(entry => entry.Charge.AttemptId == attemptId)?.Charge);
    }

    public Task<Charge> CancelAsync(string chargeId)
    {
        lock (_gate)
        {
            var entry = _ledger[chargeId];
            if (entry.Charge.Status == ChargeStatus.Pending && TestCards.NeedsConfirmation(entry.PaymentMethod))
                Complete_NeedsLock(entry, ChargeStatus.Declined);
            return Task.FromResult(_ledger[chargeId].Charge);
        }
    }

    public Task RefundAsync(string chargeId)
    {
        lock (_gate)
            _ledger[chargeId] = _ledger[chargeId] with { IsRefunded = true };
        return Task.CompletedTask;
    }

    public async Task<WebhookEvent?> ReadWebhookAsync(HttpRequest request)
    {
        using var buffer = new MemoryStream();
        await request.Body.CopyToAsync(buffer);
        var body = buffer.ToArray();

        // A real provider's SDK also compares in constant time, and checks a timestamp.
        if (request.Headers[SignatureHeader] != Sign(body))
            return null;

        var received = JsonSerializer.Deserialize<ProviderEvent>(body)!;
        var isResult = received.Type == ProviderEventType.Completed;
        return new WebhookEvent(received.Id, isResult ? received.Charge : null);
    }

    public IReadOnlyList<LedgerEntry> GetLedger()
    {
        lock (_gate)
            return [.. _ledger.Values];
    }

    /// <summary>Gives the pending charges their final status, except for those that never complete.</summary>
    public void SettlePendingCharges()
    {
        lock (_gate)
        {
            foreach (var entry in GetLedger().Where(entry => entry.Charge.Status == ChargeStatus.Pending))
            {
                if (entry.PaymentMethod is TestCards.Pending or TestCards.Debit)
                    Complete_NeedsLock(entry, ChargeStatus.Succeeded);
                else if (entry.PaymentMethod is TestCards.PendingThenDeclined or TestCards.DebitThenDeclined)
                    Complete_NeedsLock(entry, ChargeStatus.Declined);
            }
        }
    }

    /// <summary>Returns the events since the previous call. The caller decides when and how often to deliver them.</summary>
    public IReadOnlyList<ProviderEvent> TakeEvents()
    {
        lock (_gate)
        {
            ProviderEvent[] events = [.. _unsentEvents];
            _unsentEvents.Clear();
            return events;
        }
    }

    public HttpContent CreateSignedContent(ProviderEvent webhook)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(webhook);
        return new ByteArrayContent(body) { Headers = { { SignatureHeader, Sign(body) } } };
    }

    // Returns null for a server error.
    private Charge? Process_NeedsLock(ChargeRequest request)
    {
        if (request.PaymentMethod == TestCards.ErrorBeforeCharge)
            return null;
        if (request.Amount <= 0)
            return new Charge(Id: "", request.AttemptId, request.OrderId, request.Amount, ChargeStatus.Declined);

        var status = request.PaymentMethod switch
        {
            TestCards.Good or TestCards.OtherGood or TestCards.LostResponse or TestCards.ErrorAfterCharge => ChargeStatus.Succeeded,
            var method when TestCards.NeedsConfirmation(method) || TestCards.IsDebit(method) => ChargeStatus.Pending,
            _ => ChargeStatus.Declined,
        };
        var charge = new Charge($"charge-{Guid.NewGuid():N}", request.AttemptId, request.OrderId, request.Amount, status);

        // As with Stripe, a new charge has the same status as a declined one.
        AddEvent_NeedsLock(ProviderEventType.Created, charge with { Status = ChargeStatus.Declined });
        Store_NeedsLock(new LedgerEntry(charge, request.PaymentMethod, time.GetUtcNow()));
        return request.PaymentMethod == TestCards.ErrorAfterCharge ? null : charge;
    }

    private void Complete_NeedsLock(LedgerEntry entry, ChargeStatus status) => Store_NeedsLock(entry with { Charge = entry.Charge with { Status = status } });

    private void Store_NeedsLock(LedgerEntry entry)
    {
        _ledger[entry.Charge.Id] = entry;
        var type = entry.Charge.Status == ChargeStatus.Pending ? ProviderEventType.Pending : ProviderEventType.Completed;
        AddEvent_NeedsLock(type, entry.Charge);
    }

    private void AddEvent_NeedsLock(ProviderEventType type, Charge charge) => _unsentEvents.Add(new ProviderEvent($"event-{Guid.NewGuid():N}", type, charge));

    private string Sign(byte[] body) => Convert.ToHexString(HMACSHA256.HashData(_webhookSecret, body));

    private sealed record StoredResponse(ChargeRequest Request, Charge? Charge, DateTimeOffset ExpiresAt);
}

public sealed record LedgerEntry(Charge Charge, string PaymentMethod, DateTimeOffset CreatedAt, bool IsRefunded = false)
{
    /// <summary>Gets a value indicating whether the shop has received the money and kept it.</summary>
    public bool IsCollected => Charge.Status == ChargeStatus.Succeeded && !IsRefunded;
}
