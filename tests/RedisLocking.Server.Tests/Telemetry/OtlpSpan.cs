namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Represents an exported span. The field numbers are from OpenTelemetry's <c>trace.proto</c> and <c>common.proto</c>.</summary>
internal sealed record OtlpSpan(string Name, IReadOnlyDictionary<string, string> Attributes)
{
    private const int ResourceSpans = 1;
    private const int ScopeSpans = 2;
    private const int Spans = 2;
    private const int SpanName = 5;
    private const int SpanAttributes = 9;
    private const int Key = 1;
    private const int Value = 2;

    public string this[string attribute] => Attributes.TryGetValue(attribute, out var value) ? value : "";

    public static IEnumerable<OtlpSpan> ReadAll(byte[] request) =>
        from resource in ProtobufMessage.Read(request).GetMessages(ResourceSpans)
        from scope in resource.GetMessages(ScopeSpans)
        from span in scope.GetMessages(Spans)
        select new OtlpSpan(
            span.GetString(SpanName),
            span.GetMessages(SpanAttributes)
                .ToDictionary(attribute => attribute.GetString(Key), attribute => attribute.GetMessages(Value).Single().FirstValue, StringComparer.Ordinal));
}
