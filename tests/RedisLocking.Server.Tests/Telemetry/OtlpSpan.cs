namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Represents an exported span. The field numbers are from OpenTelemetry's <c>trace.proto</c> and <c>common.proto</c>.</summary>
internal sealed record OtlpSpan(string Name, IReadOnlyDictionary<string, string> Attributes)
{
    private const int ResourceSpansField = 1;
    private const int ScopeSpansField = 2;
    private const int SpansField = 2;
    private const int SpanNameField = 5;
    private const int SpanAttributesField = 9;
    private const int KeyField = 1;
    private const int ValueField = 2;

    public string this[string attribute] => Attributes.TryGetValue(attribute, out var value) ? value : "";

    public static IEnumerable<OtlpSpan> ReadAll(byte[] request) =>
        from resource in ProtobufMessage.Read(request).GetMessages(ResourceSpansField)
        from scope in resource.GetMessages(ScopeSpansField)
        from span in scope.GetMessages(SpansField)
        select new OtlpSpan(span.GetString(SpanNameField), ReadAttributes(span));

    private static Dictionary<string, string> ReadAttributes(ProtobufMessage span) =>
        span.GetMessages(SpanAttributesField).ToDictionary(
            attribute => attribute.GetString(KeyField),
            attribute => attribute.GetMessages(ValueField).Single().FirstValue,
            StringComparer.Ordinal);
}
